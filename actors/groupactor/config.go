package groupactor

import (
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/requests/groups"
)

// Config is the configuration that the transfer groups of a node share.
type Config struct {
	*entity.Config
	Cluster groups.Cluster
}
