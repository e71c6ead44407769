package create

import (
	"net/url"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/login"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// withSSH returns the network settings plus the SSH settings for an endpoint and its mirrors. The credentials are taken
// from headers.
func (s *server) withSSH(at *pb.Endpoint, mirrors []*pb.Endpoint, headers []*pb.Header) (*pb.Network, error) {
	network := s.network
	user, password, _ := place.BasicLogin(translate.ToHeaders(headers))
	var hosts []string
	for i, endpoint := range slices.Concat([]*pb.Endpoint{at}, mirrors) {
		if !place.SchemeOf(endpoint.GetUrl()).SSH {
			continue
		}
		u, err := url.Parse(place.OriginOf(endpoint.GetUrl()))
		if err != nil || slices.Contains(hosts, u.Hostname()) {
			continue
		}
		hosts = append(hosts, u.Hostname())
		target := login.SSHTarget{URL: u, Mirror: i > 0}
		if i == 0 {
			target.User = user
			target.HasKey = s.keyFile != ""
			target.HasPassword = password != "" || endpoint.GetRemote() != ""
		}
		config, keys, err := s.ssh.Resolve(target)
		if err != nil {
			return nil, err
		}
		if config+keys != "" {
			n := &pb.Network{}
			proto.Merge(n, network)
			n.SshConfig += config
			if keys != "" {
				n.ClientKey += "\n" + keys
			}
			network = n
		}
	}
	return network, nil
}
