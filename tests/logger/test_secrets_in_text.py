"""A value whose text gives a secret away is logged as a digest, whatever its name."""

import json

import pytest

from clusckpt.logger import Logger, typed
from tests.support.checking.logged_service import GROUPS, KEY, Service
from tests.support.checking.logging_application import Application

IS_SECRET = {
    "Server=db;User Id=app;Password=hunter2": True,
    "DSN=a; PWD = hunter2": True,
    "AccountName=a;AccountKey=hunter2==": True,
    "postgres://app:hunter2@db/shop": True,
    "smtp://me@corp.com:hunter2@mail": True,
    "DB_PASSWORD_PROD=hunter2": True,
    "Credentials=hunter2": True,
    "app.exe --passwd hunter2": True,
    "User=app;Pass=hunter2": True,
    "TokenTimeout=30;Bypass=1;License: MIT": False,
    "/pwd/data https://h:443?mail=a@b.c": False,
    "redis://:hunter2@db": True,
    '{"client_secret": "hunter2"}': True,
    "app.exe --password hunter2": True,
    "Server=db;Port=1433;Integrated Security=true": False,
    "C:\\Program Files\\Acme\\Tokens\\passwords.txt": False,
    "https://token.example.com:8443/passwords/a@b": False,
    "ssh://app@db:22": False,
}


def test_both_loggers_hide_the_same_text_in_each_type(tmp_path):
    app = Application("powershell", tmp_path)
    log = Logger("N2", tmp_path / "N2.jsonl", GROUPS)
    code = []
    for text in IS_SECRET:
        forms = {
            f"'{text}'": text,
            f"@('a', '{text}')": ["a", text],
            f"(ConvertTo-TraceValue '{text}' ExpandString)": typed(text, 2),
        }
        for written, value in forms.items():
            seen = f"@{{ registry = @{{ N1 = @{{ K = @{{ V = {written} }} }} }} }}"
            code.append(f"Write-Trace Observe @{{ value = {written}; observed = {seen} }}")
            log.line("Observe", value=value, observed={"registry": {"N1": {"K": {"V": value}}}})
    app.execute(app.set_up, *code)

    def digests(line):
        values = line["value"], line["observed"]["registry"]["N1"]["K"]["V"]
        return [value for value in values if str(value).startswith("digest:")]

    ours, theirs = ([*map(digests, app.lines(node))] for node in ("N2", "N1"))

    assert ours == theirs
    assert [*map(len, ours)] == [2 * hidden for hidden in IS_SECRET.values() for _ in range(3)]


@pytest.mark.parametrize(
    ("restored", "verdict"), [("Port=1", "conforms"), ("Pwd=hunter2", "violates")]
)
def test_a_log_from_before_an_upgrade_has_the_value_in_clear(restored, verdict, tmp_path):
    service = Service(tmp_path, Db="Pwd=hunter2", Other="Pwd=x")
    with service.log.running("Fax"):
        service.write("Db", "Port=1")
    service.values["Db"] = restored
    header = tmp_path / "header.jsonl"
    assert not any("hunter2" in path.read_text() for path in tmp_path.iterdir())

    older = json.loads(header.read_text())
    older["registry"]["N1"][KEY] |= {"Db": "Pwd=hunter2", "Other": "Pwd=x"}
    header.write_text(json.dumps(older))

    assert service.report_after_move().verdict == verdict
