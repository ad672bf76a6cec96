"""Test an existing tool through its wrapper. Both tests fail until its bug is fixed."""

from wrapped_sync import WrappedSync

from clusckpt.stateful import CheckpointMachine


class Machine(CheckpointMachine):
    create_system = WrappedSync


TestMachine = Machine.TestCase


def test_a_deleted_key_stays_deleted(checkpoint_oracle):
    system = checkpoint_oracle.watch(WrappedSync)
    system.online("SQL")
    system.set_value("N1", "Software\\Acme\\Old", "Port", 2)
    system.move("G", "N2")
    system.delete_key("N2", "Software\\Acme\\Old")
    system.move("G", "N1")
