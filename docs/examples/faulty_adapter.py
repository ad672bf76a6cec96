"""The implementation in adapter.py, with a bug for `clusckpt conform` to find."""

from adapter import Cluster, serve


class NeverRestores(Cluster):
    def online(self, resource):
        self.running.add(resource)  # the bug: the stored copy is not restored first


if __name__ == "__main__":
    serve(NeverRestores)
