"""Correct tests that read a node's own key, or read through a getter."""

from tests.support.stateful.many_writes import ROOT, Correct


def test_each_node_keeps_its_own_id(checkpoint_oracle):
    system = checkpoint_oracle.watch(Correct)
    system.online("SQL")
    system.set_value("N1", "Software\\Local", "Id", 1)
    system.set_value("N2", "Software\\Local", "Id", 2)
    system.move("G", "N2")
    assert system.read_key("N2", "Software\\Local") == {"Id": 2}


def test_reads_through_a_getter(checkpoint_oracle):
    class Mine(Correct):
        def get(self, node, key, name):
            return self.read_key(node, key)[name]

    assert checkpoint_oracle.watch(Mine).get("N1", ROOT, "Port") == 1
