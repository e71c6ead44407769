package request

import "cmp"

const (
	// ReasonOtherDisk is the reason of work that was canceled because its disk has been replaced.
	ReasonOtherDisk = "a later command has found another disk at the mount point"
	// OtherDiskField is the field of the conflict between a request and a transfer whose disk has been replaced.
	OtherDiskField = "disk"
)

// Disk is the disk that holds a local end. The zero value stands for an end that needs no particular disk.
type Disk struct {
	MountPoint string `record:"mount_point"`
	// UUID is that of the file system, or "" if the system does not tell it.
	UUID string `record:"uuid"`
}

// Differs reports whether two disks that have had the same mount point are provably not the same. Without both
// UUIDs they count as one, or else work would wait for ever for a disk that has only lost its name.
func (d Disk) Differs(o Disk) bool {
	return d.MountPoint == o.MountPoint && d.UUID != "" && o.UUID != "" && d.UUID != o.UUID
}

// Disks has the disks of both ends.
type Disks struct {
	Source      Disk `record:"source,omitempty"`
	Destination Disk `record:"destination,omitempty"`
}

// Differ reports whether [Disk.Differs] holds for one of the ends.
func (d Disks) Differ(o Disks) bool {
	return d.Source.Differs(o.Source) || d.Destination.Differs(o.Destination)
}

// Or returns d, with the disk of o for each end that has none.
func (d Disks) Or(o Disks) Disks {
	return Disks{cmp.Or(d.Source, o.Source), cmp.Or(d.Destination, o.Destination)}
}

// Identified returns only the disks that have a UUID.
func (d Disks) Identified() Disks {
	if d.Source.UUID == "" {
		d.Source = Disk{}
	}
	if d.Destination.UUID == "" {
		d.Destination = Disk{}
	}
	return d
}

// Disks returns the disks that the work needs.
func (s *Spec) Disks() Disks {
	return Disks{Disk{s.SourceMount, s.SourceUUID}, Disk{s.DestinationMount, s.DestinationUUID}}
}

// SetDisks sets the disks that the work needs.
func (s *Spec) SetDisks(d Disks) {
	s.SourceMount = d.Source.MountPoint
	s.SourceUUID = d.Source.UUID
	s.DestinationMount = d.Destination.MountPoint
	s.DestinationUUID = d.Destination.UUID
}
