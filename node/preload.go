package node

import (
	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
)

// Preload builds the protobuf encoders that the first transfer needs, in the order of their use. Building them on
// demand takes a tenth of a small download's time, so a command calls Preload in the background during startup.
func Preload() {
	for _, m := range []proto.Message{
		&pb.Network{}, &pb.Transfer{}, &pb.Endpoint{}, &recordpb.Cluster{}, &recordpb.Envelope{},
		&pb.EnsureTransferRequest{}, &pb.EnsureTransferResponse{},
		&recordpb.Secret{}, &recordpb.Transfer{}, &recordpb.Spec{}, &recordpb.Generation{},
	} {
		proto.Size(m)
	}
	record.EncodeView(&record.View{}, nil, false) // a download needs no sealer
}
