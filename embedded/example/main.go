// Command example starts a download that continues after the program exits. It requires godwit in $PATH.
//
//	example FOLDER URL    starts a download into FOLDER and exits immediately
//	example FOLDER        lists the transfers and waits for unfinished ones
package main

import (
	"context"
	"fmt"
	"log"
	"net/url"
	"os"
	"path"
	"path/filepath"

	"godwit/embedded"
	pb "godwit/protos/godwit/v1"
)

func main() {
	if len(os.Args) != 2 && len(os.Args) != 3 {
		log.Fatal("usage: example FOLDER [URL]")
	}
	if err := run(context.Background(), os.Args[1], os.Args[2:]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, folder string, urls []string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	engine, err := embedded.Open(ctx, filepath.Join(folder, "state"), &embedded.Options{Background: "godwit"})
	if err != nil {
		return err
	}
	defer engine.Close()
	if len(urls) > 0 {
		return start(ctx, engine, urls[0], folder)
	}
	return attach(ctx, engine)
}

// start returns as soon as the download is recorded.
func start(ctx context.Context, engine *embedded.Engine, source, folder string) error {
	destination := url.URL{Scheme: "file", Path: filepath.Join(folder, path.Base(source))}
	download, err := engine.Download(ctx, &pb.Transfer{
		Source:      &pb.Endpoint{Url: source},
		Destination: &pb.Endpoint{Url: destination.String()},
	})
	if err != nil {
		return err
	}
	fmt.Println("started", download.ID())
	return nil
}

// attach waits for each transfer started by earlier runs of this program.
func attach(ctx context.Context, engine *embedded.Engine) error {
	for t, err := range engine.List(ctx, nil) {
		if err != nil {
			return err
		}
		fmt.Println("found", t.GetId(), t.GetStatus())
		download, err := engine.Attach(ctx, t.GetId())
		if err != nil {
			return err
		}
		result, err := download.Wait(ctx, nil)
		if err != nil {
			return err
		}
		fmt.Println(result.GetStatus(), result.GetProgress().GetBytesDone(), "bytes")
	}
	return nil
}
