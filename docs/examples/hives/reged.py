"""Capture with chntpw's `reged -x`, and restore with `reged -I`."""

from hive_copier import HiveCopier

PREFIX = "HKEY_LOCAL_MACHINE"


class Reged(HiveCopier):
    def capture(self, node, root):
        self.text_file.write_bytes(b"")
        self.run(
            node, "/usr/sbin/reged", "-x", node, PREFIX, self.create_key(node, root), self.text_file
        )
        return self.text_file.read_bytes()

    def restore(self, node, root, copy):
        self.delete_key(node, root)  # An import cannot delete a key.
        self.text_file.write_bytes(copy)
        self.run(node, "/usr/sbin/reged", "-I", "-C", node, PREFIX, self.text_file)


if __name__ == "__main__":
    Reged.serve()
