package embedded_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"

	"godwit/embedded"
	pb "godwit/protos/godwit/v1"
)

func Example() {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "hello") }))
	defer server.Close()
	folder, err := os.MkdirTemp("", "example") // a real program uses the same folder in every run
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(folder)

	ctx := context.Background()
	engine, err := embedded.Open(ctx, folder+"/state", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer engine.Close()

	// With an id, the next run of the program finds this download instead of creating another.
	download, err := engine.Download(ctx, &pb.Transfer{
		Id:          "greeting",
		Source:      &pb.Endpoint{Url: server.URL + "/greeting.txt"},
		Destination: &pb.Endpoint{Url: "file://" + folder + "/greeting.txt"},
	})
	if err != nil {
		log.Fatal(err)
	}
	result, err := download.Wait(ctx, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.GetStatus(), result.GetProgress().GetBytesDone(), "bytes")
	// Output: COMPLETED 5 bytes
}
