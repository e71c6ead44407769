package godwit_test

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/http"
	"os"

	"godwit"
	"godwit/client"
)

// The folder examples has complete programs, which tests run.

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A download continues after its program has exited. Each run finds it, until one acknowledges its end.
func Example() {
	ctx := context.Background()
	m, err := godwit.Open(ctx, "state", nil)
	exitOn(err)
	defer m.Close()
	_, err = m.Start(ctx, godwit.Request{ID: "film", URL: "https://example.com/film.mp4", Path: "film.mp4"})
	exitOn(err)
	for t, err := range m.Transfers(ctx) { // in this run or a later one
		exitOn(err)
		t, err = t.Wait(ctx)
		fmt.Println(t.Path, t.Status, err)
		exitOn(t.Acknowledge(ctx))
	}
}

// A service takes the same requests, with paths on its own machine.
func ExampleNew() {
	c, err := client.New(client.Config{Servers: []string{"http://127.0.0.1:7480"}})
	exitOn(err)
	m := godwit.New(c)
	defer m.Close()
	_, err = m.Start(context.Background(), godwit.Request{URL: "https://example.com/film.mp4", Path: "/srv/files/film.mp4"})
	exitOn(err)
}

// When both songs have ended, godwit notifies the desktop and starts this program again.
func ExampleManager_StartGroup() {
	ctx := context.Background()
	self, err := os.Executable()
	exitOn(err)
	m, err := godwit.Open(ctx, "/var/lib/player", &godwit.Options{Commands: map[string][]string{"finish": {self}}})
	exitOn(err)
	defer m.Close()
	if id := os.Getenv("GODWIT_GROUP"); id != "" {
		fmt.Println("the group has ended:", id)
		return
	}
	group := godwit.Group{Run: "finish", Success: "The album is ready", Failure: "{failed} songs are missing"}
	_, err = m.StartGroup(ctx, group,
		godwit.Request{URL: "https://example.com/1.ogg", Path: "album/1.ogg"},
		godwit.Request{URL: "https://example.com/2.ogg", Path: "album/2.ogg"})
	exitOn(err)
}

// This uploads a form, and prints the server's response.
func ExampleTransfer_Response() {
	ctx := context.Background()
	m, err := godwit.Open(ctx, "state", nil)
	exitOn(err)
	defer m.Close()
	form := []godwit.Part{{Name: "caption", Text: "Holiday"}, {Name: "photo", Path: "beach.jpg"}}
	t, err := m.Start(ctx, godwit.Request{Upload: true, URL: "https://example.com/album", Form: form})
	exitOn(err)
	t, err = t.Wait(ctx)
	exitOn(err)
	response, err := t.Response(ctx)
	exitOn(err)
	defer response.Close()
	_, err = io.Copy(os.Stdout, response)
	exitOn(err)
}

// The directory of an archive is at its end, which godwit then fetches first.
func ExampleTransfer_Open() {
	ctx := context.Background()
	m, err := godwit.Open(ctx, "state", nil)
	exitOn(err)
	defer m.Close()
	t, err := m.Start(ctx, godwit.Request{URL: "https://example.com/maps.zip", Path: "maps.zip", RandomAccess: true})
	exitOn(err)
	content, err := t.Open(ctx)
	exitOn(err)
	defer content.Close()
	archive, err := zip.NewReader(content, content.Size())
	exitOn(err)
	fmt.Println(len(archive.File), "files")
}

// An expired link pauses the download, and a new link continues it.
func ExampleTransfer_Renew() {
	ctx := context.Background()
	m, err := godwit.Open(ctx, "state", nil)
	exitOn(err)
	defer m.Close()
	t, err := m.Start(ctx, godwit.Request{URL: signedLink(), Path: "film.mp4", PauseOn: []int{http.StatusForbidden}})
	exitOn(err)
	for t, err := range t.Watch(ctx) {
		exitOn(err)
		if t.Status == godwit.Paused && errors.Is(t.Err, fs.ErrPermission) {
			exitOn(t.Renew(ctx, signedLink()))
		}
	}
}

func signedLink() string { return "https://example.com/film.mp4?signature=new" }

// The listener skips to the third track, so the downloads run in the order 3, 4, 1, 2.
func ExampleTransfer_MakeCurrent() {
	ctx := context.Background()
	m, err := godwit.Open(ctx, "state", nil)
	exitOn(err)
	defer m.Close()
	var tracks []*godwit.Transfer
	for _, name := range []string{"1.ogg", "2.ogg", "3.ogg", "4.ogg"} {
		t, err := m.Start(ctx, godwit.Request{URL: "https://example.com/" + name, Path: name, Queue: "playlist"})
		exitOn(err)
		tracks = append(tracks, t)
	}
	exitOn(tracks[2].MakeCurrent(ctx))
}
