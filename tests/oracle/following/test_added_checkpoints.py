"""A checkpoint that is added in a trace changes how the follower splits the cluster."""

import json

import pytest

import clusckpt

A, B = "Software\\A", "Software\\B"


@pytest.mark.parametrize("deleted", ["A", "B"])
def test_backup_that_is_never_read_does_not_affect_later_lines(deleted):
    cluster = clusckpt.ReferenceCluster(resources={"A": [A], "B": [B]}, owners={"B": "N2"})
    cluster.back_up()
    cluster.add_checkpoint("A", B)
    cluster.delete_resource(deleted)

    assert clusckpt.check(cluster.trace, reading="mscs-page", allow_untested=True).status == 0


@pytest.mark.parametrize(
    ("copy", "status"), [(None, 0), ({}, 0), ({B: None}, 0), ({B: {}}, 1), ({B: {"X": 1}}, 1)]
)
def test_copy_of_a_missing_key_has_no_key(tmp_path, copy, status):
    design = {"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [{"name": "G"}]}
    design["resources"] = [{"name": "A", "group": "G"}]
    add = {"call": "ClusterResourceControl", "resource": "A", "input": B, "returned": 0}
    add |= {"code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"}
    lines = (
        {"format": "clusckpt-trace/1", "cluster": design},
        add | {"observed": {"stored": {"A": {B: copy}}}},
    )
    (path := tmp_path / "trace.jsonl").write_text("\n".join(map(json.dumps, lines)), "utf-8")

    assert clusckpt.check(path, reading="vcs-regrep", allow_untested=True).status == status
