//go:build linux

package main

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
)

// damagePartialFiles marks the first cluster of each partial file and journal in a FAT32 image as free. A power cut has
// this effect if the directory entry reached the disk but the allocation table did not.
func damagePartialFiles(image string) error {
	f, err := os.OpenFile(image, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	start := make([]byte, 1<<20) // covers both FATs and a nearly empty disk's directories
	if _, err := f.ReadAt(start, 0); err != nil {
		return err
	}
	le := binary.LittleEndian
	sectorSize := int64(le.Uint16(start[11:]))
	firstTable := int64(le.Uint16(start[14:])) * sectorSize
	tableSize := int64(le.Uint32(start[36:])) * sectorSize
	hits := 0
	for entry := range slices.Chunk(start[firstTable+2*tableSize:], 32) {
		const archived = 0x20
		cluster := int64(le.Uint16(entry[20:]))<<16 | int64(le.Uint16(entry[26:]))
		if string(entry[8:11]) != "GOD" || entry[11] != archived || cluster == 0 {
			continue
		}
		hits++
		for _, table := range []int64{firstTable, firstTable + tableSize} {
			if _, err := f.WriteAt(make([]byte, 4), table+4*cluster); err != nil {
				return err
			}
		}
	}
	if hits == 0 {
		return errors.New("no partial file to damage")
	}
	return nil
}
