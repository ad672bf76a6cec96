& .\setup.exe /quiet # clusckpt: harmless
