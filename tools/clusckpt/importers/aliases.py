"""The built-in aliases of Windows PowerShell, as `Get-Alias` lists them.

`sc`, `set` and `foreach` are left out, because each is also a program or a keyword.
"""

from typing import Final

_TABLE: Final = """
add-content ac; clear-content clc; clear-host clear cls; clear-item cli; clear-itemproperty clp;
clear-variable clv; compare-object compare diff; convert-path cvpa; copy-item copy cp cpi;
copy-itemproperty cpp; enter-pssession etsn; exit-pssession exsn; export-csv epcsv;
foreach-object %; format-custom fc; format-list fl; format-table ft; format-wide fw; get-alias gal;
get-childitem dir gci ls; get-cimassociatedinstance gcai; get-cimclass gcls; get-ciminstance gcim;
get-cimsession gcms; get-command gcm; get-computerinfo gin; get-content cat gc type;
get-help help man; get-history ghy h history; get-item gi; get-itemproperty gp;
get-itempropertyvalue gpv; get-job gjb; get-location gl pwd; get-member gm; get-module gmo;
get-process gps ps; get-psdrive gdr; get-pssession gsn; get-service gsv; get-timezone gtz;
get-unique gu; get-variable gv; get-wmiobject gwmi; group-object group; import-csv ipcsv;
import-module ipmo; invoke-command icm; invoke-expression iex; invoke-restmethod irm;
invoke-webrequest curl iwr wget; measure-object measure; move-item mi move mv;
move-itemproperty mp; new-cimsession ncms; new-item md mkdir ni; new-psdrive mount ndr;
new-pssession nsn; new-variable nv; out-gridview ogv; out-host oh; pop-location popd;
push-location pushd; receive-job rcjb; remove-cimsession rcms;
remove-item del erase rd ri rm rmdir; remove-itemproperty rp; remove-job rjb; remove-module rmo;
remove-psdrive rdr; remove-pssession rsn; remove-variable rv; rename-item ren rni;
rename-itemproperty rnp; resolve-path rvpa; select-object select; select-string sls; set-item si;
set-itemproperty sp; set-location cd chdir sl; set-timezone stz; set-variable sv; sort-object sort;
start-job sajb; start-service sasv; start-sleep sleep; stop-job spjb; stop-process kill spps;
stop-service spsv; tee-object tee; test-netconnection tnc; wait-job wjb; where-object ? where;
write-output echo write
"""

ALIASES: Final = {
    alias: cmdlet for cmdlet, *aliases in map(str.split, _TABLE.split(";")) for alias in aliases
}
