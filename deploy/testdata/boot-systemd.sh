#!/usr/bin/env bash
# Boots this machine's systemd as a container, with only the units in ROOT/etc/systemd/system.
# It must be process 1 of new PID, mount, network, UTS and IPC namespaces.
#
#   boot-systemd.sh ROOT CGROUP
set -Eeuo pipefail
(($$ == 1))
if (($# == 2)); then
	echo 0 >"$2/cgroup.procs"
	exec unshare --cgroup "$0" "$1"
fi

mount --make-rprivate /
mount --bind "$1" "$1"
cd "$1"
mkdir -p usr proc sys dev run tmp var/{tmp,lib} home old
chmod 1777 tmp var/tmp
cp -P /bin /sbin /lib* . # links into /usr
mount --bind -o ro /usr usr
# The package installs the program in /usr/bin.
mount -t overlay -o "lowerdir=$PWD/program:/usr/bin" overlay usr/bin
# systemd must not change settings of the machine's kernel.
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 run run
mount -t tmpfs -o mode=755 dev dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev
mkdir dev/{pts,shm}
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /log dev/console

pivot_root . old
umount --lazy /old
mount --make-rshared / # for LoadCredential
exec setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio \
	env -i container=test SYSTEMD_UNIT_PATH=/etc/systemd/system SYSTEMD_GENERATOR_PATH=/none SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/none \
	/lib/systemd/systemd --unit godwit.service --log-target console
