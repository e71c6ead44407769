package request

import "cmp"

const (
	// ReasonOtherDisk is the cancel reason for a job whose disk was replaced.
	ReasonOtherDisk = "a later command has found another disk at the mount point"
	// OtherDiskField is the field name in the error returned when a request conflicts with an existing transfer whose
	// disk was replaced.
	OtherDiskField = "disk"
)

// Disk identifies the disk that holds a local source or destination. The zero value means that no particular disk is
// required.
type Disk struct {
	MountPoint string `record:"mount_point"`
	// UUID is the file system's UUID, or "" if the operating system does not report it.
	UUID string `record:"uuid"`
}

// Differs reports whether two disks with the same mount point are known to be different. If either UUID is missing,
// they count as the same, since a job would otherwise wait forever for a disk whose UUID merely became unavailable.
func (d Disk) Differs(o Disk) bool {
	if d.UUID == "" || o.UUID == "" {
		return false
	}
	return d.MountPoint == o.MountPoint && d.UUID != o.UUID
}

// Disks holds the source and destination disks.
type Disks struct {
	Source      Disk `record:"source,omitempty"`
	Destination Disk `record:"destination,omitempty"`
}

// Differ reports whether [Disk.Differs] is true for the source or the destination.
func (d Disks) Differ(o Disks) bool {
	return d.Source.Differs(o.Source) || d.Destination.Differs(o.Destination)
}

// Or returns d with its missing disks taken from o.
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

// Disks returns the disks that the job requires.
func (s *Spec) Disks() Disks {
	return Disks{Disk{s.SourceMount, s.SourceUUID}, Disk{s.DestinationMount, s.DestinationUUID}}
}

// SetDisks sets the disks that the job requires.
func (s *Spec) SetDisks(d Disks) {
	s.SourceMount = d.Source.MountPoint
	s.SourceUUID = d.Source.UUID
	s.DestinationMount = d.Destination.MountPoint
	s.DestinationUUID = d.Destination.UUID
}
