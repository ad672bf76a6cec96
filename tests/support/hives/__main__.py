"""Write the hives and `.reg` files of the samples: `python -m tests.support.hives`."""

from tests.support.hives.key_management import FOLDER, key_management_files

for name, content in key_management_files().items():
    path = FOLDER / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
