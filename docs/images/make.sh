#!/bin/sh
# Makes the pictures in this folder from the web page of "godwit demo --ui". Needs chromium, and takes
# about a minute. The pictures look best with the font Inter (Debian: fonts-inter).
set -eu
cd "$(dirname "$0")/../.."
WRITE_PICTURES=1 GODWIT_TEST_LONG=1 go test -tags integration -count 1 -run '^TestDemoTellsItsStory_Long$' ./node/api/ui/uitest
