"""A name that is given to ForEach may read a property or call a method."""

import pytest

from tests.support.importers.reviews import reviewed


@pytest.mark.long(
    keep=[
        "*orEach('NAME') | Sort-Object",
        'Write-Host "Owners: $((Get-*',
        "Get-ClusterGroup | % -Member:'NAME'",
        "@(Get-ClusterResource).*",
    ]
)
@pytest.mark.parametrize(
    "form",
    [
        "(Get-ClusterGroup).ForEach('NAME')",
        '$all = Get-ClusterGroup\n$some = $all.foreach( "NAME" )',
        "@(Get-ClusterResource).ForEach('OwnerGroup').ForEach('NAME')",
        "(Get-ClusterGroup).Where({ $_.State -eq 'Online' }).ForEach('NAME') | Sort-Object",
        "Write-Host \"Owners: $((Get-ClusterGroup).ForEach('NAME'))\"",
        "Get-ClusterGroup | ForEach-Object NAME",
        "Get-ClusterGroup | % -Member:'NAME'",
    ],
)
def test_foreach_may_read_a_property_but_not_call_a_method(tmp_path, form):
    names = "OwnerNode", "FailoverThreshold", "Delete", "Unheard"

    assert [reviewed(tmp_path, form.replace("NAME", name))[0] for name in names] == [0, 0, 3, 3]


@pytest.mark.parametrize(
    "call",
    [
        "ForEach('Name', 'Other')",
        "ForEach('Name' + 'Change')",
        "ForEach($name)",
        'ForEach("Name$more")',
        "ForEach('OwnerGroup').ForEach('Delete')",
        "ForEach('Delete').ForEach('Name')",
        "ForEach('OwnerGroup').Delete()",
        "Rename('Name')",
    ],
)
def test_other_calls_are_not_known(tmp_path, call):
    assert reviewed(tmp_path, f"(Get-ClusterResource).{call}")[0] == 3


def test_foreach_calls_a_method_on_the_items_of_a_list(tmp_path):
    code = "$all = New-Object Collections.ArrayList\n$all.Add((Get-ClusterResource Fax))\n$all."
    calls = "ForEach('Name')", "ForEach('ToString')", "ForEach('Delete')"

    assert [reviewed(tmp_path, code + call)[0] for call in calls] == [0, 0, 3]
