"""Things that people lose on clusters and that no checkpoint carries: where each one lives.

An answer that sees a checkpoint everywhere is as bad as none.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from clusckpt.design.explain.instructions import Instruction
from clusckpt.design.explain.kinds import Kind
from clusckpt.design.explain.timelines import Cause
from clusckpt.design.explain.told import Then, Told

_SEE_POLICIES: Final = 'gpresult /h "$HOME\\policies-$env:COMPUTERNAME.html"'
_OF_COPIES: Final = {Cause.COPY_LOST, Cause.OLD_BACKUP, Cause.RESOURCE_ANEW}
"""Whoever tells of these names disks and parts of the cluster, without asking about them."""
_MOVED: Final = (Then.FAILOVER, Then.FAILBACK, None)

OTHER_CLUSTER: Final = Kind(
    words=(
        r"kubernetes|k8s|pods?\b|docker|openshift|linux|ubuntu|red ?hat|pacemaker|corosync|galera|"
        r"patroni|hadoop|elasticsearch|cassandra|mongodb|redis|rabbitmq|"
        r"(?:vsphere|vmware|esxi?|proxmox|nutanix) (?:ha )?cluster|nlb\b|"
        r"dhcp failover (?:partner|relation)"
    ),
    because="only the failover clusters of Windows Server keep such copies of registry keys",
    likely="Another kind of cluster has other rules, which are not known here.",
    good="Not known here.",
    now=(Instruction("Ask where this product keeps its settings, and what copies them."),),
    avoid="Change settings only where the product itself keeps them.",
    ask="Is it a failover cluster of Windows Server?",
    also_in_registry=True,
)
NO_CLUSTER: Final = replace(
    OTHER_CLUSTER,
    words=r"no cluster\b(?! \w)|(?:is|are) not (?:clustered|(?:in|part of) a cluster)",
    likely="A policy, a start-up script or the program itself may write the setting.",
)
OTHER_MEANING: Final = Kind(
    words=(
        r"(?:vm|virtual machine|hyper-v) checkpoint|"
        r"(?<!registry )checkpoints? (?:of|on|in) [\w ]{0,20}\b(?:vms?|virtual machines?)\b|"
        r"checkpoints? (?:takes?|(?:is|are) slow|duration|interval)|indirect checkpoint"
    ),
    because="Hyper-V and SQL Server use the same word for something else",
    likely="There it is a snapshot of a virtual machine, or the writing of a database to its disk.",
    good="Not known here.",
    now=(
        Instruction("Use the tools of that product; leave the cluster's checkpoint lists alone."),
    ),
    avoid="That depends on the cause.",
    ask="Is a setting in the registry of a node part of it?",
    also_in_registry=True,
)
MANUAL_START: Final = Kind(
    words=r"automatic\b.{0,100}\bmanual\b",
    because="Manual is the right startup type of a clustered service",
    likely="The cluster starts it, on one node; Windows must not start it on the others.",
    good="It is the one that you see: Manual.",
    now=(Instruction("Leave it so, and start the service with the tools of the cluster."),),
    avoid="Let monitoring tools and policies expect Manual of clustered services.",
    ask="Does the service come online when the cluster starts it?",
    also_in_registry=True,
)
CLUSTER_SERVICE: Final = Kind(
    words=r"the cluster service\b|clussvc|cluster service (?:stops?|keeps|itself|on both|on all)",
    because=(
        "the Cluster service is not one of the services that it looks after, so that nothing of it "
        "is saved and put back"
    ),
    likely="Most likely a group policy stops and disables it each time the policies are read.",
    good="It is known: the startup type of the Cluster service is Automatic.",
    now=(
        Instruction(
            "On each node, see which group policies apply, and which of them sets services.",
            (_SEE_POLICIES,),
        ),
        Instruction(
            "Take the nodes out of that policy, and have the policies read again.",
            ("gpupdate /force",),
        ),
        Instruction(
            "Set the startup type, and start the service.",
            (
                "Set-Service -Name ClusSvc -StartupType Automatic",
                "Start-Service -Name ClusSvc",
            ),
        ),
    ),
    avoid=(
        "Give the nodes of a cluster an organizational unit of their own, with policies that are "
        "meant for clusters."
    ),
    ask="Does it happen at fixed intervals, and which policies apply to these servers?",
    also_in_registry=True,
)
_WRITER: Final = Kind(
    because=(
        "it changes while nothing is started and nothing moves, and a saved copy is put back only "
        "when a service is started"
    ),
    likely="Most likely a group policy, a scheduled task or a management tool writes it again.",
    good="In the policy or the tool that writes it, once it is corrected there.",
    now=(
        Instruction(
            "On the node, see which group policies apply, and whether one has this setting.",
            (_SEE_POLICIES,),
        ),
        Instruction(
            "If none has it, look for scheduled tasks, management tools and security software that "
            "run at the times when it changes.",
            ("Get-ScheduledTask | Get-ScheduledTaskInfo | Sort-Object LastRunTime",),
        ),
        Instruction("Correct the setting there, or take the nodes out of it; then do it here."),
    ),
    avoid="Let one place be in charge of each setting.",
    ask="Does it happen at fixed intervals, and which policies apply to these servers?",
    also_in_registry=True,
    then=(Then.NOTHING,),
)
NAMED_WRITER: Final = Kind(
    words=(
        r"group polic|gpos?\b|domain polic|intune|sccm|\bdsc\b|ansible|puppet|compliance|baseline|"
        r"software\\policies"
    ),
    because="what a policy or a management tool sets is written again by it, whatever moves",
    likely=_WRITER.likely,
    good=_WRITER.good,
    now=_WRITER.now,
    avoid=_WRITER.avoid,
    ask=_WRITER.ask,
    also_in_registry=True,
)
SHARE: Final = Kind(
    words=(
        r"share(?:d folder)?(?:'s)? permission|permission.{0,40}\bshare|\bsmb\b|"
        r"\bshares?\b.{0,60}(?:permission|access|rights)|(?:access|rights) .{0,30}\bshare"
    ),
    because=(
        "share permissions belong to the share, and not to a registry key that follows a service"
    ),
    likely=(
        "The cluster keeps them in its own configuration, and makes the share anew from it at each "
        "start. Explorer changes only the share as it is now."
    ),
    good="In your notes; or on the share, if it has not been taken offline since the change.",
    now=(
        Instruction("Write down the permissions that the share should have."),
        Instruction(
            "Set them in the cluster tool, in the properties of the clustered share, and not in "
            "Explorer."
        ),
        Instruction("At a planned time, take the share offline and online once, and look again."),
    ),
    avoid=(
        "Change clustered shares in the cluster tool only. This is so for Windows Server 2003; "
        "later versions keep shares in another way."
    ),
    ask="Which version of Windows is it, and is it about the share or about the files in it?",
)
WINDOWS_KEY: Final = Kind(
    words=r"schannel|cipher|(?:tls|ssl) ?v?[123]\b",
    because="such keys belong to Windows on each node, and follow no service unless listed",
    likely="Most likely only one of the nodes was changed.",
    good="On the node where it was set.",
    now=(
        Instruction(
            "See that the key is not on a list; if it is, ask again with --on-list yes.",
            ("Get-ClusterCheckpoint | Format-List",),
        ),
        Instruction("Set it on every node alike, best by a script or a group policy."),
    ),
    avoid="Prepare all nodes alike, and compare them before a planned failover.",
    ask="Is it still there on the node where it was set?",
    also_in_registry=True,
    then=_MOVED,
)
DYNAMIC_PORT: Final = Kind(
    words=r"(?:with|uses?|using) (?:a )?dynamic (?:tcp )?port",
    because="SQL Server may choose a dynamic port anew at each start",
    likely="That is so on a single computer too.",
    good="There is none, until you choose one.",
    now=(
        Instruction("Set a fixed port, on the node where the service is running and while it is."),
    ),
    avoid="Give clustered instances fixed ports.",
    ask="Had somebody set a fixed port before, perhaps while the service was stopped?",
    also_in_registry=True,
)
MASTER_KEY: Final = Kind(
    words=r"service master key",
    because="the key is in a database, but what protects it belongs to a node and an account",
    likely="Perhaps the account of the service was changed, or the node is new.",
    good="On the node where it still works, and in a backup of the key.",
    now=(
        Instruction("On the node where it works, save it first: BACKUP SERVICE MASTER KEY."),
        Instruction(
            "Compare the account of the service on the nodes, and look for key containers here.",
            ("Get-ClusterCheckpoint | Format-List",),
        ),
        Instruction(
            "Do not regenerate or restore the key with FORCE: what it protects may be lost."
        ),
    ),
    avoid="Keep a backup of the key, and change the account in SQL Server Configuration Manager.",
    ask="Was the account changed, and does the System log have an event 1121?",
    may_be_one=True,
)
CERTIFICATE: Final = Kind(
    words=r"certificate|\bcerts?\b|\btls\b|\bssl\b|thumbprint|https",
    because="the setting did arrive on the other node, and what it points to is missing there",
    likely=(
        "The certificate with its private key is in the store of each computer, and no failover "
        "takes it along."
    ),
    good="On the node where it works. Let the service run there meanwhile.",
    now=(
        Instruction(
            "On that node, export the certificate with its private key (certlm.msc, Personal)."
        ),
        Instruction(
            "Import it on every other node, into the store of the computer, and let the account of "
            "the service read the private key (All Tasks, Manage Private Keys)."
        ),
        Instruction("At a planned time, move the service to the other node: does it start there?"),
        Instruction("Do not clear the setting on the other node: it comes back at the next start."),
    ),
    avoid="Put a renewed certificate on every node before you change the setting that names it.",
    ask=(
        "Does the service still start on the first node? If it starts nowhere, the setting itself "
        "is wrong, perhaps by a character that cannot be seen."
    ),
    also_in_registry=True,
    then=_MOVED,
)
ACCOUNT: Final = Kind(
    words=(
        r"(?:service|domain|log-?on|run-?as) account|account name|logon failure|1069|"
        r"(?:account|user) password|password .{0,30}account"
    ),
    because="each computer keeps the account and the password of its services by itself",
    likely="Most likely the other node has an old password.",
    good="With whoever set the password of the account.",
    now=(
        Instruction(
            "Enter the new password on every node, with the tool of the application if it has one, "
            "else in services.msc."
        ),
        Instruction("At a planned time, move the service to each node once."),
    ),
    avoid="Use a group managed service account: nobody has to enter its password.",
    ask="Was the password of the account changed lately?",
    then=_MOVED,
)
COORDINATOR: Final = Kind(
    words=r"ms ?dtc|\bdtc\b|transaction coordinator|distributed transaction",
    because=(
        "the settings of a clustered transaction coordinator are, as published, copied to the "
        "configuration of the cluster"
    ),
    likely="Look at the checkpoint list of the coordinator: if it is empty, this is no checkpoint.",
    good="Not known. Compare with a cluster where it works.",
    now=(
        Instruction(
            "Look first: does the coordinator have anything on its checkpoint list?",
            ("Get-ClusterCheckpoint | Format-List",),
        ),
        Instruction(
            "Compare its settings with those of a working cluster: Component Services (dcomcnfg), "
            "Distributed Transaction Coordinator, Clustered DTCs."
        ),
        Instruction(
            "Delete the coordinator and make it anew only if nothing else is left: open "
            "transactions may be lost."
        ),
    ),
    avoid="Change the clustered coordinator only, and leave the local one as it is.",
    ask="Is anything on the checkpoint list of the coordinator, and which settings were changed?",
    may_be_one=True,
)
REPLICAS: Final = Kind(
    words=(
        r"availability groups?|always ?on (?:ag|avail)|\breplicas?\b|database mirror|log shipping"
    ),
    because="no service moves there: each replica is a SQL Server of its own",
    likely="Only the databases are copied; settings, logins and jobs are not.",
    good="On the replica where it was set.",
    now=(
        Instruction(
            "Script it there (SQL Server Management Studio, Script As), and run the script on "
            "every replica."
        ),
    ),
    avoid="Change logins, jobs and settings on all replicas, by a script.",
    ask="Is it an availability group, or one SQL Server that moves between nodes?",
)
PERSON: Final = Kind(
    words=(
        r"hkcu|hkey_current_user|wallpaper|my (?:desktop|profile|browser|phone|laptop|pc|mail\b)|"
        r"bookmarks?|mapped drives?|log-?ons?\b(?! fail)|(?:user|roaming) profile|outlook|"
        r"\bexcel\b|\bchrome\b|firefox"
    ),
    because="only registry keys of the whole computer can follow a service, never those of a user",
    likely="Such settings are in the profile of each user.",
    good="In the profile of that user, on the computer where it was set.",
    now=(
        Instruction("Look in the profile of the user, and for policies that reset it at a logon."),
    ),
    avoid="Keep settings of a service in keys of the whole computer.",
    ask="Is it a setting of a clustered service at all?",
    also_in_registry=True,
)
CLUSTER_DATABASE: Final = Kind(
    words=(
        r"preferred owner|possible owner|dependenc|failback (?:setting|polic|window)|quorum|"
        r"witness|(?:ip|cluster) address|(?<!tcp.)ip\b|network name|\bdns\b|restart polic|"
        r"heartbeat|failover (?:threshold|polic)|cluster (?:propert|param|network)|subnet"
    ),
    because="it is a setting of the cluster itself, which is the same on every node all the time",
    likely="The cluster keeps such settings in its own database.",
    good="In a backup of the system state, or in your notes.",
    now=(
        Instruction(
            "See what the cluster has now.",
            (
                "Get-ClusterGroup | Format-List",
                "Get-ClusterResource | Get-ClusterParameter",
            ),
        ),
        Instruction("Set it in the cluster tool, or with its cmdlets; never in the registry."),
    ),
    avoid="Change the cluster only with its own tools.",
    ask="With which tool was it changed, and what does the cluster show now?",
)
RESOURCE_PROPERTY: Final = replace(
    CLUSTER_DATABASE,
    words=(
        r"(?:hklm:?|hkey_local_machine)\\cluster\b|private propert|"
        r"(?:start(?:-?up)? param|command line)\w* of .{0,20}generic (?:service|application)"
    ),
    also_in_registry=True,
)
STORAGE: Final = Kind(
    words=(
        r"(?:lost|offline|missing|failed|broken|full) (?:a |the |our )?(?:cluster )?"
        r"(?:disks?|luns?|csvs?|volumes?|storage)\b|"
        r"(?:disks?|luns?|csvs?|volumes?|storage|san)\b.{0,20}\b(?:offline|missing|gone|fail|full)"
    ),
    because="it is about a disk, and a checkpoint has only registry keys",
    likely="A disk that moves with a service is a resource of its own, or a shared volume.",
    good="On the disk, once it is there again; or in a backup.",
    now=(
        Instruction(
            ("See which disks the cluster has, and in which state."), ("Get-ClusterResource",)
        ),
        Instruction("Let the storage be repaired before you start anything on it."),
    ),
    avoid="Watch the state and the free space of clustered disks.",
    ask="Which disk is it, and does any node see it?",
)
FILES: Final = Kind(
    words=(
        r"(?:config\w*|ini|settings|xml|hosts|text|log) files?|\w*\.(?:ini|config|xml|conf|json|"
        r"cfg|ya?ml|txt|properties|dll|exe)\b|ntfs|applicationhost|\biis\b|drive [a-z]\b|"
        r"(?:folder|directory) on (?:the |a )?local|uploaded|documents|attachments|"
        r"(?:folders?|director(?:y|ies)) (?:is|are|was|were|does) (?:missing|gone|empty|not)|"
        r"(?:(?:my|the|our|some|all) files?|files (?:on|in|are))\b"
        r"(?! (?:server|cluster|share|role))"
    ),
    because="it is about a file, and a checkpoint has only registry keys",
    likely="Files follow a service only if they are on a disk that moves with it.",
    good="On the node where it was changed, if the file is on a local disk.",
    now=(
        Instruction("Compare the file on each node, and copy the right one to the others."),
        Instruction("If the application allows it, keep the file on the disk that moves."),
    ),
    avoid="Keep files that every node needs on the clustered disk, or copy them at each change.",
    ask="Is the file on a local disk, or on one that moves with the service?",
)
COMPUTER: Final = Kind(
    words=(
        r"scheduled tasks?|task scheduler|firewall|local (?:group|admin|user|security)|"
        r"user rights?|log on as|drivers?\b|printers?\b|time ?zone|power plan|page ?file|"
        r"network (?:card|adapter)|(?:not|only) installed|installed only|"
        r"alias|environment variable|(?:performance|perfmon) counter|lock pages|"
        r"instant file init|language pack|fonts?\b|drive letters?|antivirus"
    ),
    because="it belongs to each computer, and not to a service that moves",
    likely="Each node has its own, and only one of them was changed.",
    good="On the node where it was set.",
    now=(Instruction("Set it on every node alike, best by a script or a group policy."),),
    avoid="Prepare all nodes alike, and compare them before a planned failover.",
    ask="Is it there on the node where it was set?",
    then=_MOVED,
)
DATABASE: Final = Kind(
    words=(
        r"\blogins?\b|agent jobs?|linked servers?|sp_configure|max\w* (?:server )?memory|"
        r"database (?:user|mail)s?|stored proc|\btables?\b|\brows?\b|\brecords?\b|recovery model|"
        r"collation"
    ),
    because="it is kept in a database, and a checkpoint has only registry keys",
    likely="Databases are on the disk that moves with the service.",
    good="In a backup of the database.",
    now=(
        Instruction(
            "See that the service has its own disk, and the same one on every node.",
            ("Get-ClusterResource",),
        ),
        Instruction("Was the change completed? Some need RECONFIGURE or a restart to last."),
    ),
    avoid="Look at the setting once more after a planned restart.",
    ask="Is the data disk the same on both nodes?",
)
IN_MEMORY: Final = Kind(
    words=r"dbcc traceon",
    because="it was set in the running program only, and was never in the registry",
    likely="It ends with the process, and every failover starts a new one.",
    good="In your notes, or in the error log of SQL Server from before.",
    now=(
        Instruction(
            "Set it again. To make it last, add it to the startup parameters, on the node where "
            "the service is running and while it is."
        ),
    ),
    avoid="Look at such settings once more after a planned restart.",
    ask="Is it among the startup parameters as well?",
)
VIRTUAL_MACHINE: Final = replace(
    CLUSTER_DATABASE,
    words=r"hyper-v manager|live.?migrat|(?:vm|virtual machine) (?:settings?|config|snapshot)",
    because="a virtual machine has its settings in files of its own",
    likely="The cluster may not know of a change that was made with another tool.",
)
NOTHING_TOLD: Final = Kind(
    because="nothing was understood of a setting that came back, vanished or differs by node",
    likely="A service that does not work can have many causes.",
    good="Not known.",
    now=(
        Instruction(
            "See what the cluster reports; the second command writes its log to your home folder.",
            ("Get-ClusterResource", "Get-ClusterLog -Destination $HOME -TimeSpan 60"),
        ),
        Instruction(
            "If a setting is part of it, ask again, and say what was changed, what happened then, "
            "and what you see now."
        ),
    ),
    avoid="That depends on the cause.",
    ask=(
        "Is there a setting that is not as somebody left it? Was the service running, and on "
        "which node, when it was changed?"
    ),
)
NOTHING_FITS: Final = Kind(
    because="no saved copy behaves in the way that you tell",
    likely="A program, a policy or a person may have written the setting.",
    good="On the node where it was right last, if nothing has written it since.",
    now=(
        Instruction("See above whether you were understood; if not, say it in other words."),
        *_WRITER.now,
    ),
    avoid=_WRITER.avoid,
    ask="Was the service running, and on which node, when the setting was changed?",
)

EVERY_KIND: Final = (
    OTHER_CLUSTER,
    NO_CLUSTER,
    OTHER_MEANING,
    CLUSTER_SERVICE,
    MANUAL_START,
    _WRITER,
    NAMED_WRITER,
    SHARE,
    WINDOWS_KEY,
    DYNAMIC_PORT,
    MASTER_KEY,
    CERTIFICATE,
    ACCOUNT,
    COORDINATOR,
    REPLICAS,
    PERSON,
    IN_MEMORY,
    VIRTUAL_MACHINE,
    RESOURCE_PROPERTY,
    CLUSTER_DATABASE,
    STORAGE,
    FILES,
    COMPUTER,
    DATABASE,
)
"""The first one that explains what is told is taken."""


def kind_of(told: Told, kinds: Iterable[Kind] = EVERY_KIND) -> Kind | None:
    """What somebody tells of, if no checkpoint carries it.

    >>> kind_of(Told("Our pods lose their settings")) is OTHER_CLUSTER
    True
    """
    if told.not_put_back or told.points_to & _OF_COPIES:
        return None
    if told.listed:
        kinds = (one for one in kinds if one is not WINDOWS_KEY)
    return next((one for one in kinds if one.explains(told)), None)
