//go:build !linux && !darwin

package localuser

import (
	"errors"
	"net/netip"
)

func socketOwner(_, _ netip.AddrPort) (int, error) { return 0, errors.ErrUnsupported }
