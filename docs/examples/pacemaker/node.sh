#!/bin/bash
# The first process of a node. lab.py starts it in new namespaces, without CAP_SYS_BOOT.
# When it exits or is killed, the kernel ends every process of the node, as a power cut would.
set -euo pipefail

refuse() {
    echo "refusing to start a node: $1" >&2
    exit 1
}

[ $$ = 1 ] || refuse "this is not the first process of a PID namespace; use run.py"
for kind in mnt net uts ipc; do
    namespace=$(readlink /proc/self/ns/$kind)
    [[ $LAB_HOST_NAMESPACES != *"$namespace"* ]] || refuse "the $kind namespace is the host's"
done
folder=$LAB/$LAB_NODE
read -r identity </proc/self/stat # /proc is still the host's, so this has the host's process ID

hostname "$LAB_NODE"
mount -t proc proc /proc
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
mount --bind "$LAB/etc" /etc/corosync
mount --bind "$LAB/ocf" /usr/lib/ocf/resource.d
mount --bind "$folder/corosync" /var/lib/corosync
mount --bind "$folder/pacemaker" /var/lib/pacemaker
mount --bind "$folder/log" /var/log/pacemaker

# When Pacemaker panics, it reboots the machine by any means that it has. Remove them all.
for file in /proc/sysrq-trigger /dev/watchdog*; do
    if [ -e "$file" ]; then
        mount --bind /dev/null "$file"
        [ "$file" -ef /dev/null ] || refuse "$file is not masked"
    fi
done
mount --bind -o ro /proc/sys /proc/sys
[ ! -w /proc/sys/kernel/panic ] || refuse "/proc/sys is writable"
CAP_SYS_BOOT=22
masks=$(grep ^Cap /proc/self/status | cut -f 2)
for mask in $masks; do
    (((0x$mask >> CAP_SYS_BOOT & 1) == 0)) || refuse "it has CAP_SYS_BOOT"
done

# lab.py waits for this file.
echo "$identity" >"$folder/stat.new"
mv "$folder/stat.new" "$folder/stat"

"$LAB_PYTHON" -B "$LAB_SOURCE/agent.py" watch &
corosync -f &
{
    until corosync-cmapctl totem.cluster_name &>/dev/null; do sleep 0.5; done
    PCMK_logfacility=none exec pacemakerd
} &

# run.py holds this lock. Switch off when it ends, even by SIGKILL, or after 90 minutes.
flock --shared --timeout 5400 "$LAB/power" true &
wait $!
