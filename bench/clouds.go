package main

import (
	"context"
	"net"
	"slices"

	"godwit/storage/backend/azure/azuretest"
)

// cloudFolder is the bucket and key prefix that benchmarks use in an object store emulator.
const cloudFolder = "bench/files/"

// cloudRows returns the benchmarks that copy to and from object store emulators.
func cloudRows() []row {
	return slices.Concat(
		emulator(azurite).rows("azure", "Azurite"),
		emulator(fakeGCS).rows("gcs", "fake-gcs-server"),
	)
}

// emulator starts an object store emulator, whose files are not available in a local folder. It must set the url,
// rclone, env, flags and accessLog fields of the returned site.
type emulator func(ctx context.Context, s *stage) (*site, error)

func azurite(ctx context.Context, s *stage) (*site, error) {
	if err := s.programs.require(azuretest.Azurite); err != nil {
		return nil, err
	}
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	_, port, _ := net.SplitHostPort(addr)
	endpoint := "http://" + addr + "/" + azuretest.Account
	store := &site{
		url:       "az://" + cloudFolder,
		rclone:    ":azureblob:" + cloudFolder,
		env:       []string{"AZURE_STORAGE_CONNECTION_STRING=" + azuretest.ConnectionString(endpoint)},
		flags:     map[string][]string{"rclone": {"--azureblob-use-emulator", "--azureblob-endpoint", endpoint}},
		accessLog: s.path("azurite.log"),
	}
	argv := append([]string{s.programs[azuretest.Azurite]}, azuretest.AzuriteArgs(port, s.files)...)
	return store, s.serve(ctx, "azurite", addr, command{argv: argv})
}

// fakeGCS starts fake-gcs-server with the memory backend, because its other backend needs extended attributes.
func fakeGCS(ctx context.Context, s *stage) (*site, error) {
	const program = "fake-gcs-server"
	if err := s.programs.require(program); err != nil {
		return nil, err
	}
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	host, port, _ := net.SplitHostPort(addr)
	endpoint := "http://" + addr
	store := &site{
		url:       "gs://" + cloudFolder,
		rclone:    ":gcs:" + cloudFolder,
		env:       []string{"STORAGE_EMULATOR_HOST=" + endpoint},
		flags:     map[string][]string{"rclone": {"--gcs-anonymous", "--gcs-project-number", "1", "--gcs-endpoint", endpoint + "/storage/v1/"}},
		accessLog: s.path(program + ".log"),
	}
	argv := []string{
		s.programs[program], "-backend", "memory", "-scheme", "http",
		"-host", host, "-port", port, "-public-host", addr, "-external-url", endpoint,
	}
	return store, s.serve(ctx, program, addr, command{argv: argv})
}

func (e emulator) rows(name, server string) (all []row) {
	for _, load := range []row{
		{name: name, title: "One file", files: oneFile(gib)},
		{name: name + "-files", title: "Small files", files: manyFiles(5000, 4*kib)},
	} {
		all = append(all, row{
			name:  load.name + "-up",
			title: load.title + " to " + server,
			files: load.files,
			from:  local,
			to:    e.destination,
			tools: []tool{godwitSync, rcloneSync},
			gauge: &requestsPerFile,
		}, row{
			name:  load.name + "-down",
			title: load.title + " from " + server,
			files: load.files,
			from:  e.source,
			to:    local,
			tools: []tool{godwitSync, synced(rcloneSync)},
			gauge: &requestsPerFile,
		})
	}
	return all
}

// open starts the server, and creates the bucket.
func (e emulator) open(ctx context.Context, s *stage) (*site, error) {
	if err := s.programs.require("rclone"); err != nil {
		return nil, err
	}
	store, err := e(ctx, s)
	if err != nil {
		return nil, err
	}
	return store, s.rclone(ctx, store, "mkdir", store.rclone)
}

// source starts the emulator and uploads folder to its bucket with rclone.
func (e emulator) source(ctx context.Context, s *stage, folder string) (*site, error) {
	store, err := e.open(ctx, s)
	if err != nil {
		return nil, err
	}
	return store, s.rclone(ctx, store, "copy", folder, store.rclone)
}

// destination starts the emulator with an empty bucket. Results are verified by moving the objects to folder with
// rclone.
func (e emulator) destination(ctx context.Context, s *stage, folder string) (*site, error) {
	store, err := e.open(ctx, s)
	if err != nil {
		return nil, err
	}
	store.folder = folder
	store.verify = func(ctx context.Context, source tree) error {
		if err := s.rclone(ctx, store, "move", store.rclone, folder); err != nil {
			return err
		}
		return source.checkCopy(folder)
	}
	return store, nil
}

// rclone runs an rclone command outside of the measurement.
func (s *stage) rclone(ctx context.Context, store *site, args ...string) error {
	work := workload{from: &site{}, to: store, state: s.dir}
	_, err := measure(ctx, command{argv: work.commandLine(s.programs, "rclone", args...), env: environment(work)})
	return err
}
