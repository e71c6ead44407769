#!/usr/bin/env bash
# Builds a Debian package of the work tree: the static binary, the units, a sample configuration,
# the manual, man pages and shell completions. It needs Go and dpkg-deb.
#
#   deploy/deb.sh [FOLDER]     godwit_VERSION_ARCH.deb in FOLDER (default: here)
#
# VERSION and GOARCH may be given in the environment. GODWIT_STAGE names a folder that stage.sh has filled already.
set -Eeuo pipefail
target=$(realpath -m "${1:-.}")
cd "$(dirname "${BASH_SOURCE[0]}")/.."

version=${VERSION:-$(deploy/version.sh --debian)}
GOARCH=${GOARCH:-$(go env GOARCH)}
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --no-show-signature --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH LC_ALL=C

# arch is Debian's word for an architecture of Go.
arch() {
	case $1 in
	ppc64le) echo ppc64el ;;
	*) echo "$1" ;;
	esac
}

mkdir -p "$target"
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
umask 022
chmod 00755 "$root"

if [[ -n ${GODWIT_STAGE:-} ]]; then
	cp -r "$GODWIT_STAGE" "$root/usr"
else
	deploy/stage.sh "$root/usr" "linux/$GOARCH" "$version"
fi
install -d "$root"/{DEBIAN,lib/systemd/system,etc/godwit}
install -d -m 700 "$root/etc/godwit/keys"
install -m 644 deploy/systemd/godwit.service "$root/lib/systemd/system/godwit.service"
install -m 644 deploy/systemd/godwit.yaml "$root/etc/godwit/godwit.yaml"
# The login unit is enabled for all users. It starts only for those who have background work.
install -d "$root/usr/lib/systemd/user/default.target.wants"
mv "$root/usr/share/systemd/user/godwit-background.service" "$root/usr/lib/systemd/user"
rm -r "$root/usr/share/systemd"
ln -s ../godwit-background.service "$root/usr/lib/systemd/user/default.target.wants"
# Debian's zsh searches site-functions only below /usr/local.
mv "$root"/usr/share/zsh/{site-functions,vendor-completions}
# The manual stays uncompressed, or its links would lead nowhere.
find "$root"/usr/share/{man,doc/godwit/THIRD-PARTY-LICENSES} -type f -exec gzip -9n {} +
{
	printf 'Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/\n\n'
	printf 'Files: *\nCopyright: the authors of godwit\nLicense: Apache-2.0\n'
	printf ' On Debian systems the text is in /usr/share/common-licenses/Apache-2.0.\n'
} >"$root/usr/share/doc/godwit/copyright"

(cd "$root" && find lib usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
# The result of du would depend on the file system.
kibibytes=$(find "$root"/{etc,lib,usr} -type f -printf '%s\n' | awk '{ sum += int(($1 + 1023) / 1024) } END { print sum }')
echo /etc/godwit/godwit.yaml >"$root/DEBIAN/conffiles"
cat >"$root/DEBIAN/control" <<CONTROL
Package: godwit
Version: $version
Architecture: $(arch "$GOARCH")
Maintainer: the authors of godwit <godwit@localhost>
Installed-Size: $kibibytes
Recommends: ca-certificates
Section: net
Priority: optional
Description: download, upload and sync files, and resume after any crash
 godwit copies files and folders over HTTP(S), S3, Azure Blob Storage, Google
 Cloud Storage, SFTP, FTP and WebDAV. It runs as a command, or as a service
 whose nodes take over each other's work.
CONTROL

# A new version is started where an old one ran. Whoever installs it for the first
# time configures it first, and then says systemctl enable --now godwit.
cat >"$root/DEBIAN/postinst" <<'POSTINST'
#!/bin/sh
set -e
token=$DPKG_ROOT/etc/godwit/token
groups=$DPKG_ROOT/etc/group
# The group is not named godwit, because systemd cannot create a dynamic user with the name of an existing group.
# A root folder that is still being set up has no groups.
if [ "$1" = configure ] && [ -w "$groups" ]; then
	groupadd --force --system ${DPKG_ROOT:+--prefix "$DPKG_ROOT"} godwit-admin
fi
if [ "$1" = configure ] && [ ! -e "$token" ]; then
	(umask 077 && head -c 32 /dev/urandom | base64 >"$token.new")
	if [ -w "$groups" ]; then
		gid=$(sed -n 's/^godwit-admin:[^:]*:\([0-9]*\):.*/\1/p' "$groups")
		chgrp "${gid:-godwit-admin}" "$token.new"
		chmod 640 "$token.new"
	fi
	mv "$token.new" "$token"
fi
if [ "$1" = configure ] && [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	[ -z "$2" ] || systemctl try-restart godwit.service
fi
POSTINST
cat >"$root/DEBIAN/prerm" <<'PRERM'
#!/bin/sh
set -e
if [ "$1" = remove ] && [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl disable --now godwit.service
fi
PRERM
cat >"$root/DEBIAN/postrm" <<'POSTRM'
#!/bin/sh
set -e
if [ "$1" = purge ]; then
	rm -f "$DPKG_ROOT/etc/godwit/token"
fi
if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
	systemctl daemon-reload
fi
POSTRM
chmod 755 "$root"/DEBIAN/{postinst,prerm,postrm}

package=$target/godwit_${version}_$(arch "$GOARCH").deb
find "$root" -exec touch --no-dereference --date "@$SOURCE_DATE_EPOCH" {} +
dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$package" >/dev/null
printf '%s\n' "$package"
