// Command upload sends a file, either as the body of a PUT or as a part of a form, and prints the server's response.
//
//	upload FILE URL                   sends the file with PUT
//	upload -caption TEXT FILE URL     posts a form with the fields caption and file
//	upload                            attaches to the uploads of earlier runs
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"godwit"
	"godwit/client"
	"godwit/examples/internal/sample"
)

var caption = flag.String("caption", "", "post a form with this `text` and the file")

func main() { sample.Main("upload", run) }

func run(ctx context.Context, args []string) error {
	if len(args) != 0 && len(args) != 2 {
		return errors.New("expected a file and a URL")
	}
	m, err := sample.Open(ctx, nil)
	if err != nil {
		return err
	}
	defer m.Close()

	if len(args) == 2 {
		if err := start(ctx, m, args[0], args[1]); err != nil {
			return err
		}
	}
	transfers, err := sample.Mine(ctx, m)
	if err != nil {
		return err
	}
	for _, t := range transfers {
		if err := finish(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

func start(ctx context.Context, m *godwit.Manager, file, url string) error {
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	r := godwit.Request{Upload: true, URL: url, Labels: sample.Labels()}
	if *caption == "" {
		r.Path = file
	} else {
		r.Form = []godwit.Part{{Name: "caption", Text: *caption}, {Name: "file", Path: file}}
	}
	_, err = m.Start(ctx, r)
	return err
}

func finish(ctx context.Context, t *godwit.Transfer) error {
	t, err := t.Wait(ctx)
	// godwit retries an interrupted PUT automatically, but only the application knows whether a POST is safe to send
	// twice.
	if client.CodeOf(err) == "upload.maybe_duplicate" {
		if err := t.Retry(ctx); err != nil {
			return err
		}
		t, err = t.Wait(ctx)
	}
	switch {
	case t.Status == godwit.Failed, t.Status == godwit.Canceled:
		fmt.Println(err)
		return t.Acknowledge(ctx)
	case err != nil:
		return err // the wait failed, not the upload
	}
	response, err := t.Response(ctx)
	if err != nil {
		return err
	}
	defer response.Close()
	fmt.Printf("server responded with %d:\n", t.HTTPStatus)
	if _, err := io.Copy(os.Stdout, response); err != nil {
		return err
	}
	return t.Acknowledge(ctx)
}
