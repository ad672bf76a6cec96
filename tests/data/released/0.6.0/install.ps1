& .\setup.exe /quiet
