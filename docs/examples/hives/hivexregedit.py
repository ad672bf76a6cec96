"""Capture with `hivexregedit --export`, and restore with `hivexregedit --merge`."""

from hive_copier import HiveCopier


class Hivexregedit(HiveCopier):
    def capture(self, node, root):
        return self.run(node, "hivexregedit", "--export", node, self.create_key(node, root))

    def restore(self, node, root, copy):
        self.text_file.write_bytes(f"[-\\{self.create_key(node, root)}]\n\n".encode() + copy)
        self.run(node, "hivexregedit", "--merge", node, self.text_file)


if __name__ == "__main__":
    Hivexregedit.serve()
