package sftp

import (
	"encoding/binary"
	"reflect"
	"testing"
	"time"

	"godwit/storage/backend"
)

// namePacket has entries with all attributes, with none, and with names that must not be shortened.
func namePacket() []byte {
	packet := []byte{0, 0, 0, 5}
	add := func(name, long string, attributes ...uint32) {
		packet = appendString(appendString(packet, name), long)
		for _, value := range attributes {
			packet = binary.BigEndian.AppendUint32(packet, value)
		}
	}
	add("..", "", attrPermissions, modeDir)
	add("../f", "", attrSize|attrOwner|attrPermissions|attrTimes|attrExtended, 1, 5, 0, 0, modeRegular|0o644, 1, 99, 1, 0, 0)
	add("link", "", attrSize|attrPermissions, 0, 3, modeLink)
	add("folder", "drwxr-xr-x 2 bob bob 4096 Jan  2  2020 folder", attrPermissions, 0o755)
	add("dark secret.txt", "dark secret.txt", 0)
	return packet
}

func TestParseNames(t *testing.T) {
	packet := namePacket()
	entries, err := parseNames(packet)
	type typedInfo struct {
		backend.Info
		typed bool
	}
	var got []typedInfo
	for _, entry := range entries {
		got = append(got, typedInfo{entry.info(), entry.kind() != 0})
	}
	want := []typedInfo{
		{backend.Info{Path: "../f", Size: 1<<32 + 5, ModTime: time.Unix(99, 0), Precision: time.Second, Mode: 0o644}, true},
		{backend.Info{Path: "link", Link: true, Size: -1}, true},
		{backend.Info{Path: "folder", Dir: true, Size: -1, Mode: 0o755}, true},
		{backend.Info{Path: "dark secret.txt", Size: -1}, false},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	for cut := range packet {
		if _, err := parseNames(packet[:cut]); err == nil {
			t.Errorf("the first %d bytes are accepted", cut)
		}
	}
}

func FuzzParseNames(f *testing.F) {
	f.Add(namePacket())
	f.Fuzz(func(t *testing.T, packet []byte) {
		entries, _ := parseNames(packet)
		for _, parsed := range entries {
			if entry := parsed.info(); entry.Path == ".." || entry.Size < -1 || (entry.Dir && entry.Link) {
				t.Errorf("got %+v", entry)
			}
		}
	})
}
