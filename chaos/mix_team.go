package chaos

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/transfer/namespace"
)

const (
	// rootToken is the API token that the harness uses.
	rootToken = "the-root-token-of-a-chaos-run-0123456789"
	// teamRemote is the name of the remote through which each namespace accesses its part of the bucket.
	teamRemote = "store"
)

// otherTeams are the namespaces besides the default one.
var otherTeams = []string{"team-a", "team-b"}

// mixTeam is a namespace with its own token, folder and remote. All teams use the same IDs.
type mixTeam struct {
	name string
	// token is the team's API token, or "" to use rootToken.
	token string
	// serial counts the team's transfers. Only the goroutine that creates them uses it.
	serial int
	// shown holds the jobs that the API has returned to this team, so that each is recorded in the history only once.
	// It is used only by the goroutine that watches transfers.
	shown map[history.Access]bool
}

func newMixTeam(name string) *mixTeam { return &mixTeam{name: name, shown: map[history.Access]bool{}} }

// openTeams creates the namespaces with their tokens and remotes.
func (l *mixLoad) openTeams(ctx context.Context) error {
	n := l.m.c.Nodes()[0]
	for _, name := range otherTeams {
		team := newMixTeam(name)
		l.teams = append(l.teams, team)
		settings := &pb.Namespace{
			Name:        name,
			Roots:       []string{filepath.Join(nodes.Files(l.m.opts.Folder), name)},
			EgressAllow: []string{l.m.opts.Driver.Prefix()},
		}
		if _, err := n.CreateNamespace(ctx, settings); err != nil {
			return err
		}
	}
	for _, team := range l.teams {
		token, err := team.on(n).CreateToken(ctx, "mix", "admin", 0)
		if err != nil {
			return err
		}
		team.token = token.GetSecret()
		if l.m.proxy == nil {
			continue
		}
		_, err = team.on(n).CreateRemote(ctx, &pb.Remote{
			Name:   teamRemote,
			Url:    "s3://results/" + team.folder(),
			Secret: &pb.RemoteSecret{AccessKeyId: s3test.AccessKey, SecretAccessKey: s3test.SecretKey},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// on returns a client for node n that uses the team's token and namespace.
func (t *mixTeam) on(n *nodes.Node) *client.Client { return t.into(t.name, n) }

// into returns a client that uses the team's token in the given namespace.
func (t *mixTeam) into(name string, n *nodes.Node) *client.Client {
	c, err := n.NewClient(client.Config{Token: t.token, Namespace: name})
	if err != nil {
		panic(fmt.Sprintf("%s has a client, but cannot have another one: %v", n.Name, err))
	}
	return c
}

// qualify returns the namespace-qualified ID used in the history, the logs and the store.
func (t *mixTeam) qualify(id string) string { return namespace.Qualify(t.name, id) }

// folder returns the name prefix of the team's files and objects.
func (t *mixTeam) folder() string {
	if t.name == namespace.Default {
		return ""
	}
	return t.name + "/"
}

// access builds the history event that records that the API showed a job to this team, for the namespace isolation
// check. The namespace that owns the job is inferred from its destination.
func (t *mixTeam) access(id string, destination *pb.Endpoint) history.Access {
	a := history.Access{Namespace: t.name, What: id, Of: namespace.Default}
	for _, name := range otherTeams {
		if strings.Contains(destination.GetUrl(), "/"+name+"/") {
			a.Of = name
		}
	}
	return a
}
