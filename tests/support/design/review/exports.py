"""Names in the sample exports."""

from tests.support.samples import TEST_DATA

EXPORTS = TEST_DATA / "cluster-output/exports"
SQL = EXPORTS / "sql-key-management"
SHARED = r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider"
COPY = SQL / "3d0208ae-e09d-56b8-83e6-e4fb7dc93cd0" / "00000006.CPT"
