"""The implementation in adapter.py, with a bug for `clusckpt conform` to find."""

from adapter import Cluster, serve


class NeverCaptures(Cluster):
    def set_value(self, node, key, name, value):
        self.create(node, key.lower())[name.lower()] = value  # the bug: no capture follows


if __name__ == "__main__":
    serve(NeverCaptures)
