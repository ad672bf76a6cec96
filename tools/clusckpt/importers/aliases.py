"""The built-in aliases of PowerShell, and those of its CIM and FailoverClusters modules.

`sc`, `set`, `start` and `foreach` are left out, because each is also a program or a keyword.
"""

from typing import Final

_TABLE: Final = """
add-clustervirtualmachinerole add-vmtocluster; add-content ac; add-pssnapin asnp;
clear-content clc; clear-history clhy; clear-host clear cls; clear-item cli;
clear-itemproperty clp; clear-variable clv; compare-object compare diff; connect-pssession cnsn;
convert-path cvpa; convertfrom-string cfs; copy-item copy cp cpi; copy-itemproperty cpp;
disable-psbreakpoint dbp; disconnect-pssession dnsn; enable-psbreakpoint ebp; enter-pssession etsn;
exit-pssession exsn; export-alias epal; export-csv epcsv; export-pssession epsn; foreach-object %;
format-custom fc; format-hex fhx; format-list fl; format-table ft; format-wide fw; get-alias gal;
get-childitem dir gci ls; get-cimassociatedinstance gcai; get-cimclass gcls; get-ciminstance gcim;
get-cimsession gcms; get-clipboard gcb; get-clusterstoragespacesdirect get-clusters2d;
get-command gcm; get-computerinfo gin; get-content cat gc type; get-error gerr; get-help help man;
get-history ghy h history; get-item gi; get-itemproperty gp; get-itempropertyvalue gpv;
get-job gjb; get-location gl pwd; get-member gm; get-module gmo; get-process gps ps;
get-psbreakpoint gbp; get-pscallstack gcs; get-psdrive gdr; get-pssession gsn; get-pssnapin gsnp;
get-service gsv; get-timezone gtz; get-unique gu; get-variable gv; get-wmiobject gwmi;
group-object group; import-alias ipal; import-csv ipcsv; import-module ipmo; import-pssession ipsn;
invoke-cimmethod icim; invoke-command icm; invoke-expression iex; invoke-history ihy r;
invoke-item ii; invoke-restmethod irm; invoke-webrequest curl iwr wget; invoke-wmimethod iwmi;
measure-object measure; move-item mi move mv; move-itemproperty mp; new-alias nal;
new-ciminstance ncim; new-cimsession ncms; new-cimsessionoption ncso; new-item md mkdir ni;
new-module nmo; new-psdrive mount ndr; new-pssession nsn; new-pssessionconfigurationfile npssc;
new-variable nv; out-gridview ogv; out-host oh; out-printer lp; pop-location popd;
push-location pushd; receive-job rcjb; receive-pssession rcsn; register-cimindicationevent rcie;
remove-ciminstance rcim; remove-cimsession rcms; remove-clustergroup remove-vmfromcluster;
remove-item del erase rd ri rm rmdir; remove-itemproperty rp; remove-job rjb; remove-module rmo;
remove-psbreakpoint rbp; remove-psdrive rdr; remove-pssession rsn; remove-pssnapin rsnp;
remove-variable rv; remove-wmiobject rwmi; rename-item ren rni; rename-itemproperty rnp;
repair-clusterstoragespacesdirect repair-clusters2d; resolve-path rvpa; resume-job rujb;
select-object select; select-string sls; set-alias sal; set-ciminstance scim; set-clipboard scb;
set-clusterstoragespacesdirect set-clusters2d;
set-clusterstoragespacesdirectdisk set-clusters2ddisk; set-item si; set-itemproperty sp;
set-location cd chdir sl; set-psbreakpoint sbp; set-timezone stz; set-variable sv;
set-wmiinstance swmi; show-command shcm; sort-object sort; start-job sajb; start-process saps;
start-service sasv; start-sleep sleep; stop-job spjb; stop-process kill spps; stop-service spsv;
suspend-job sujb; tee-object tee; test-netconnection tnc; trace-command trcm; wait-job wjb;
where-object ? where; write-output echo write
"""

ALIASES: Final = {
    alias: cmdlet for cmdlet, *aliases in map(str.split, _TABLE.split(";")) for alias in aliases
}
