#!/bin/sh
# Creates the files that the examples of the manual use, below the folder $1.
set -eu
cd "$1"

# create PATH BYTES
create() {
	mkdir -p "${1%/*}"
	printf "%-$2s" "${1##*/}" >"$1"
}

# The user's machine.
create home/you/report.pdf 482133
create home/you/photos/2025/beach.jpg 731020
create home/you/photos/2026/city.jpg 655871
create home/you/photos/2026/hills.jpg 590412
create home/you/export/orders.csv 48210
create home/you/export/notes.txt 730
create home/you/export/2025/orders.csv 391550
create home/you/export/tmp/draft.csv 1200
mkdir -p home/you/.ssh srv/files srv/in srv/mirror usr/local/bin

# The real scripts need jq and gpg, and are tested in node/systemtest.
for script in after-sync.sh unpack.sh; do
	printf '#!/bin/sh\ncat >/dev/null\n' >"usr/local/bin/$script"
	chmod +x "usr/local/bin/$script"
done

# Each server has a folder.
mkdir -p go.dev/dl
dd if=/dev/null of=go.dev/dl/go1.26.0.src.tar.gz bs=1000000 seek=34
create www.rfc-editor.org/rfc/rfc959.txt 147316
create www.rfc-editor.org/rfc/rfc4918.txt 276352
create www.rfc-editor.org/rfc/rfc9110.txt 502941
create example.com/big.iso 2500000
create example.com/a.csv 52100
create example.com/b.csv 87300
printf 'id,city\n1,Oslo\n2,Lima\n3,Pune\n' >example.com/cities.csv
create files.example.com/out/orders.csv 48210
create files.example.com/out/prices.csv 9120
mkdir -p example.com/uploads files.example.com/in gpu1 gpu2 gpu3
create s3/data/2026/orders.csv 48210
create s3/data/2026/prices.csv 9120
create s3/data/2026/logs/jan.gz 310455
create s3/backup/dumps/shop-2026-03-01.dump 482133
create hub/config.json 662
create hub/model.safetensors 1200000

# A recent modification time proves nothing to godwit.
find . -type f -exec touch -t 202503010815 {} +
