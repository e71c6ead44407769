package nodes

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// Member is a node's status as reported by the cluster API.
type Member struct {
	Name      string `json:"name"`
	State     string `json:"state"`
	APIAddr   string `json:"apiAddr"`
	Shards    int    `json:"shards"`
	Transfers struct {
		Running int `json:"running"`
		Queued  int `json:"queued"`
	} `json:"transfers"`
	Version    string   `json:"version"`
	Impairment string   `json:"impairment"`
	Warnings   []string `json:"warnings"`
}

// maxAnswer is the maximum size in bytes of a response that is read into memory.
const maxAnswer = 8 << 20

// Members returns the members that the node reports, by name.
func (n *Node) Members(ctx context.Context) (map[string]Member, error) {
	ctx, cancel := context.WithTimeout(ctx, glimpse)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, n.URL()+"/godwit.v1.ClusterService/ListNodes", bytes.NewReader([]byte("{}")))
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+n.token)
	resp, err := n.http.Do(r)
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("list nodes: %s: %.300s", resp.Status, text)
	}
	var answer struct{ Nodes []Member }
	if err := json.Unmarshal(text, &answer); err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	found := map[string]Member{}
	for _, m := range answer.Nodes {
		found[m.Name] = m
	}
	return found, nil
}

// AwaitMembers waits until the cluster has healed, so that every live node reports exactly the live
// nodes as ALIVE.
func (c *Cluster) AwaitMembers(ctx context.Context) error {
	for {
		wrong := c.disagreement(ctx)
		if wrong == nil {
			return nil
		}
		if err := Idle(ctx, 5*Glance); err != nil {
			return fmt.Errorf("the members do not agree: %w: %w", err, wrong)
		}
	}
}

func (c *Cluster) disagreement(ctx context.Context) error {
	for _, n := range c.Live() {
		members, err := n.Members(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", n.Name, err)
		}
		for _, other := range c.Nodes() {
			if state := members[other.Name].State; (state == "ALIVE") != other.Live() {
				return fmt.Errorf("%s sees %s as %q", n.Name, other.Name, state)
			}
		}
	}
	return nil
}
