package upgrade

import (
	"maps"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"
)

// MemberFormat returns the newest format of a member that announces the given format and version. Releases 0.8.0 and
// 0.9.0 announce the same format as 0.10.0, although they cannot serve all of its requests.
func MemberFormat(announced uint32, version string) uint32 {
	if strings.HasPrefix(version, "0.8.") || strings.HasPrefix(version, "0.9.") {
		return min(announced, 13)
	}
	return announced
}

// hostMessage is a demand for, or a lease of, the connections to a host.
type hostMessage interface {
	GetBusyUntil() *timestamppb.Timestamp
	GetLoginsBusyUntil() map[string]*timestamppb.Timestamp
}

// Pauses returns the field logins_busy_until of m, including the pause for all logins, which 0.10.0 sends in a field of
// its own.
func Pauses(m hostMessage) map[string]*timestamppb.Timestamp {
	pauses := map[string]*timestamppb.Timestamp{}
	if all := m.GetBusyUntil(); all != nil {
		pauses[""] = all
	}
	maps.Copy(pauses, m.GetLoginsBusyUntil())
	return pauses
}
