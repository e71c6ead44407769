package node

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/node/config"
)

// Indexes into [placement.Settings]. The values are part of the protocol between nodes.
const (
	settingKey = iota
	settingTokens
	settingEgress
	settingCommands
)

// sharedSetting is a setting that should be the same on all nodes. A mismatch only causes a warning.
type sharedSetting struct {
	warning, check string
	// keys lists the configuration keys, and effect describes the consequence of a mismatch.
	keys, effect string
	// hash returns 0 if the member's value is unknown.
	hash func(*actors.Member) uint32
}

func sharedSettings() []sharedSetting {
	at := func(i int) func(*actors.Member) uint32 {
		return func(m *actors.Member) uint32 { return m.Settings[i] }
	}
	hosts := func(m *actors.Member) uint32 { return m.HostLimits }
	return []sharedSetting{
		{warnHosts, "hosts", "hosts, host-connections or request-rate", "limits may be exceeded", hosts},
		{warnTokens, "tokens", "tokens in api-token-file or issuers", "clients may be accepted by some nodes and rejected by others", at(settingTokens)},
		{warnEgress, "egress", "networks in egress-allow", "jobs may fail on some nodes", at(settingEgress)},
		{warnCommands, "commands", "commands or channels", "tasks may behave differently on each node", at(settingCommands)},
	}
}

// compare returns the names of the members whose value differs from that of self, and the number of members with the
// same value.
func (s sharedSetting) compare(self *actors.Member, others []actors.Member) (different []string, same int) {
	for _, other := range others {
		// The hashes are keyed with the secrets key, so they cannot be compared with those of a member that uses
		// another key, as happens during a key rotation. Treat its settings as unknown.
		if other.Settings[settingKey] != self.Settings[settingKey] {
			other.Settings = placement.Settings{}
		}
		switch s.hash(&other) {
		case 0:
		case s.hash(self):
			same++
		default:
			different = append(different, other.Name)
		}
	}
	return different, same
}

func (s sharedSetting) differsFrom(nodes []string) error {
	return fmt.Errorf("%s differ from those on %s (%s): use the same values on all nodes", s.keys, strings.Join(nodes, ", "), s.effect)
}

// settings returns the hashes that nodes compare. They are keyed with the secrets key, so they cannot be used to guess
// a token offline. The order of values does not matter.
func (n *Node) settings() placement.Settings {
	key := n.sealer.SigningKeys()[0]
	hash := func(values []string) uint32 {
		slices.Sort(values)
		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "godwit settings %q", slices.Compact(values))
		return binary.BigEndian.Uint32(mac.Sum(nil))
	}
	tokens := slices.Collect(maps.Keys(n.cfg.Issuers))
	if n.tokens != nil {
		for _, grant := range n.tokens.Grants() {
			tokens = append(tokens, fmt.Sprint(grant.Source))
		}
	}
	var networks []string
	prefixes, _ := config.ParsePrefixes(n.cfg.EgressAllow) // already validated
	for _, prefix := range prefixes {
		networks = append(networks, prefix.String())
	}
	// Omit command environments and channel URLs, which may be specific to a machine.
	commands := slices.Collect(maps.Keys(n.cfg.Channels))
	for name, command := range n.cfg.Commands {
		commands = append(commands, fmt.Sprintf("%s %q", name, command.Argv))
	}
	return placement.Settings{
		settingKey:      hash(nil),
		settingTokens:   hash(tokens),
		settingEgress:   hash(networks),
		settingCommands: hash(commands),
	}
}

// warnOfMembers raises a warning for each setting in which this node differs from most members, and if all members are
// drained or cordoned. The caller holds m.mu.
func (m *member) warnOfMembers() {
	n := m.node
	self := m.gossiped.Member(n.cfg.Name)
	if self == nil {
		return
	}
	others := m.gossiped.Others(n.cfg.Name)
	for _, setting := range sharedSettings() {
		var err error
		if different, same := setting.compare(self, others); len(different) > same {
			err = setting.differsFrom(different)
		}
		n.warn(setting.warning, err)
	}
	// A stopping node also announces that it is draining, so check this node's role instead of its gossip state.
	excused := m.self.Role.Draining || m.self.Role.Cordoned
	var err error
	takesJobs := func(other actors.Member) bool { return !other.Draining && !other.Cordoned }
	if excused && !slices.ContainsFunc(others, takesJobs) {
		err = fmt.Errorf("cannot start jobs while all running nodes are drained or cordoned; run 'godwit node uncordon %s'", n.cfg.Name)
	}
	n.warn(warnDrained, err)
}
