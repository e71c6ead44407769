// Command example starts a download on a godwit server and waits for it to finish:
//
//	example http://127.0.0.1:7480 https://example.com/big.iso file:///srv/files/big.iso
package main

import (
	"context"
	"log"
	"os"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

func main() {
	server := os.Args[1]
	source := os.Args[2]
	destination := os.Args[3]
	c, err := client.New(client.Config{Servers: []string{server}})
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	download, err := c.Download(ctx, &pb.Transfer{
		Source:      &pb.Endpoint{Url: source},
		Destination: &pb.Endpoint{Url: destination},
	})
	if err != nil {
		log.Fatal(err)
	}
	if _, err := download.Wait(ctx, nil); err != nil {
		log.Fatal(err)
	}
}
