package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"godwit/actors/record"
	"godwit/node/api/auth"
	"godwit/node/config"
	"godwit/node/health/fileroot"
	"godwit/node/secret"
	"godwit/node/statestore"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/backend/s3"
	"godwit/storage/state/probe"
	"godwit/transfer/place"
)

// Severity is the severity of a finding.
type Severity string

// The severity levels.
const (
	SeverityOK      Severity = "ok"
	SeverityWarning Severity = "warning"
	SeverityError   Severity = "error"
)

// Finding is the result of one Doctor check.
type Finding struct {
	// Area is the subject of the check: "configuration", "addresses", "data dir", "state store",
	// "nodes", "records", "remotes", "teams", "objects in …" or "files in …".
	Area string `json:"area"`
	// Check names the check within the area.
	Check    string   `json:"check"`
	Severity Severity `json:"severity"`
	// Detail describes the result for users, without secrets.
	Detail string `json:"detail"`
}

// Report lists the findings of Doctor in the order of the checks.
type Report struct {
	Findings []Finding `json:"findings"`
}

// Safe reports whether a node may run with the configuration, that is, whether no finding is an
// error.
func (r Report) Safe() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Severity == SeverityError })
}

// DoctorConfig specifies what Doctor checks.
type DoctorConfig struct {
	config.Config
	// Buckets are checked as destinations for results. The bucket of an S3 state store is always
	// checked.
	Buckets []string
}

// Doctor checks a configuration without running it. It checks permissions, the guarantees of the
// state store, and the destinations for results. It writes and removes small records and objects,
// and creates a missing state folder as a node would.
func Doctor(ctx context.Context, cfg DoctorConfig) Report {
	d := &doctor{ctx: ctx}
	full, err := cfg.Validate()
	d.note("configuration", "values", err, "all values are valid")
	if err != nil {
		return d.report
	}
	state, err := config.ParseStateStore(full.StateStore)
	if err != nil {
		d.note("configuration", "state-store", err, "")
		return d.report
	}
	d.roots = fileroot.New(config.Config{FileRoots: full.FileRoots, Logger: slog.New(slog.DiscardHandler)}, func() {})
	d.machine(full)
	d.impairments(full)
	d.stateStore(full, state)
	d.fileRoots(full)
	d.buckets(state, cfg.Buckets)
	return d.report
}

// doctor collects findings.
type doctor struct {
	ctx    context.Context
	report Report
	roots  *fileroot.Watcher
	// cert is nil unless the node has a readable certificate.
	cert *config.Certificate
	// tokens is nil unless the node has a readable token file.
	tokens *auth.FileTokens
}

func (d *doctor) add(area, check string, severity Severity, detail string) {
	d.report.Findings = append(d.report.Findings, Finding{area, check, severity, detail})
}

// note records the result of a check: an error finding if err is non-nil, and otherwise an OK finding with the given
// message.
func (d *doctor) note(area, check string, err error, well string) {
	if err != nil {
		d.add(area, check, SeverityError, err.Error())
		return
	}
	d.add(area, check, SeverityOK, well)
}

// probed adds a finding for each check in a probe report.
func (d *doctor) probed(area string, report probe.Report) {
	severities := map[probe.Outcome]Severity{probe.Pass: SeverityOK, probe.Warn: SeverityWarning}
	for _, check := range report.Checks {
		d.add(area, check.Name, cmp.Or(severities[check.Outcome], SeverityError), check.Detail)
	}
}

// machine checks the local resources that a node needs to start.
func (d *doctor) machine(cfg config.Config) {
	d.files(cfg)
	d.certificate()
	d.addresses(cfg)
	d.dataDir(cfg)
	d.secretsKey(cfg)
}

func (d *doctor) dataDir(cfg config.Config) {
	const area = "data dir"
	info, err := os.Stat(cfg.DataDir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		d.add(area, "folder", SeverityOK, "folder does not exist yet and will be created")
		return
	case err != nil:
		d.add(area, "folder", SeverityError, err.Error())
		return
	case !info.IsDir():
		d.add(area, "folder", SeverityError, cfg.DataDir+" is not a folder")
		return
	case info.Mode().Perm()&secret.GroupAndOtherBits != 0:
		d.add(area, "permissions", SeverityWarning, fmt.Sprintf("%s is accessible to other users (mode %04o): run chmod 700", cfg.DataDir, info.Mode().Perm()))
	default:
		d.add(area, "permissions", SeverityOK, "only the owner has access")
	}
	d.note(area, "space", checkDataSpace(cfg), "disk has free space")
}

func (d *doctor) secretsKey(cfg config.Config) {
	const area = "data dir"
	sealer, err := secret.FindSealer(cfg.SecretsKeyFile, cfg.DataDir)
	if sealer == nil && err == nil {
		d.add(area, "secrets key", SeverityOK, "key will be created on first start")
		return
	}
	d.note(area, "secrets key", err, "key is valid; back it up, as stored secrets cannot be decrypted without it")
}

// files reads the other files that a node reads when it starts.
func (d *doctor) files(cfg config.Config) {
	n := &Node{cfg: cfg}
	err := n.openCredentials()
	if err == nil {
		d.cert = n.cert
		d.tokens = n.tokens
		_, err = cfg.LoadChannels()
	}
	d.note("configuration", "files", err, "certificates, tokens and keys are readable")
}

func (d *doctor) certificate() {
	const area, check = "configuration", "certificate"
	if d.cert == nil {
		return
	}
	err := d.cert.Check()
	if warning := d.cert.Warning(); warning != nil && err == nil {
		d.add(area, check, SeverityWarning, warning.Error())
		return
	}
	d.note(area, check, err, "certificate is valid until "+d.cert.Expiry().UTC().Format(time.DateOnly))
}

// addresses checks that the node's listen addresses are free, by briefly listening on each. It skips the check if a
// node is already running on the data folder.
func (d *doctor) addresses(cfg config.Config) {
	const area = "addresses"
	if serviceRuns(cfg.DataDir) {
		d.add(area, "listen", SeverityOK, "a node is running on this data folder")
		return
	}
	for _, addr := range []struct{ key, value string }{
		{"api-addr", cfg.APIAddr}, {"remote-addr", cfg.RemoteAddr}, {"gossip-addr", cfg.GossipAddr},
	} {
		listener, err := net.Listen("tcp", addr.value)
		if err == nil {
			err = listener.Close()
		}
		if errors.Is(err, syscall.EADDRINUSE) && addr.key != "api-addr" && cfg.Standalone() {
			d.add(area, addr.key, SeverityOK, addr.value+" is in use, the node will pick a free port")
			continue
		}
		d.note(area, addr.key, err, addr.value+" is free")
	}
}

func (d *doctor) stateStore(cfg config.Config, state config.StateStore) {
	const area = "state store"
	for _, warning := range state.Warnings() {
		d.add(area, "parameters", SeverityWarning, warning)
	}
	records, err := state.OpenRecords()
	if err != nil {
		d.add(area, "open", SeverityError, err.Error())
		return
	}
	if closer, ok := records.(io.Closer); ok {
		defer closer.Close()
	}
	// Stop early if the store is unusable, because every later check would report the same error.
	switch _, err := records.Get(d.ctx, statestore.ProbePrefix+"/reach"); storage.KindOf(err) {
	case storage.ErrUnavailable, storage.ErrDenied, storage.ErrInvalid, storage.ErrUnsupported:
		d.add(area, "reach", SeverityError, err.Error())
		return
	}
	if store, ok := records.(database); ok {
		d.connections(area, store) // before the probe opens more connections
		d.risks(area, store)
	}
	d.probed(area, probe.Records(d.ctx, records, statestore.ProbePrefix))
	if state.Spool() == "" {
		d.add(area, "spool", SeverityWarning, "state store URL has no spool parameter: uploads from standard input or from sources without range support will be rejected")
	}
	if state.Dir != "" {
		d.features(area, state.Dir)
	}
	sealer, err := secret.FindSealer(cfg.SecretsKeyFile, cfg.DataDir)
	if sealer == nil && err == nil {
		sealer, err = secret.NewSealer(make([]byte, secret.KeySize)) // decrypts nothing, like a newly generated key
	}
	if err == nil { // otherwise the key error was already reported
		records = statestore.WithClient(records)
		d.records(state, records, sealer)
		d.members(&Node{cfg: cfg, cert: d.cert, tokens: d.tokens, sealer: sealer}, records)
		d.remotes(cfg, state, &record.Store{Records: records, Sealer: sealer})
	}
	d.formerCluster(cfg.DataDir, records)
	d.teams(cfg, records)
	d.roots.Records = records
	_ = d.roots.Load(d.ctx) // no node has started yet, or the error is reported elsewhere
}

// database is a state store that can check its server's settings.
type database interface {
	Risks(ctx context.Context) ([]string, error)
	Capacity(ctx context.Context) (description string, enough bool, err error)
}

func (d *doctor) connections(area string, store database) {
	switch description, enough, err := store.Capacity(d.ctx); {
	case err != nil:
		d.add(area, "connections", SeverityWarning, err.Error())
	case enough:
		d.add(area, "connections", SeverityOK, description)
	default:
		d.add(area, "connections", SeverityWarning, description)
	}
}

func (d *doctor) risks(area string, store database) {
	risks, err := store.Risks(d.ctx)
	if len(risks) == 0 {
		d.note(area, "settings", err, "no unsafe server settings found")
	}
	for _, risk := range risks {
		d.add(area, "settings", SeverityWarning, risk)
	}
}

func (d *doctor) fileRoots(cfg config.Config) {
	for _, root := range cfg.FileRoots {
		area := "files in " + root
		switch readOnly, err := d.roots.Diagnose(d.ctx, filepath.Clean(root)); {
		case err != nil:
			d.add(area, "identity", SeverityError, err.Error())
			continue
		case readOnly:
			d.add(area, "write", SeverityWarning, "folder is read-only: transfers can only write to writable subfolders")
			continue
		}
		files, err := file.New(file.Config{Roots: []string{filepath.Clean(root)}})
		if err != nil {
			d.add(area, "open", SeverityError, err.Error())
			continue
		}
		name := filepath.Join(root, ".godwit-probe-"+rand.Text())
		d.probed(area, probe.Parts(d.ctx, files, backend.At(place.FileURL(name))))
		// The backend normally removes the probe file. Any leftover was created by this check, so it is safe to remove.
		_ = os.Remove(name)
		d.features(area, root)
	}
}

// features checks for optional features that make a file system fast and safe for godwit. godwit
// also works without them.
func (d *doctor) features(area, folder string) {
	severities := map[bool]Severity{true: SeverityOK, false: SeverityWarning}
	for _, f := range fileFeatures(folder) {
		d.add(area, f.name, severities[f.there], f.detail)
	}
}

// feature is an optional file system feature.
type feature struct {
	name   string
	there  bool
	detail string
}

func (d *doctor) buckets(state config.StateStore, buckets []string) {
	if state.S3.Bucket != "" {
		buckets = append([]string{state.S3.Bucket}, buckets...)
	}
	if len(buckets) == 0 {
		return
	}
	cfg, err := state.ObjectConfig(backend.NewBufferPool(int64(config.MinMemoryBudget)))
	var objects *s3.Backend
	if err == nil {
		objects, err = s3.New(cfg)
	}
	if err != nil {
		d.add("objects", "open", SeverityError, err.Error())
		return
	}
	for _, bucket := range buckets {
		name := path.Join(bucket, "godwit-probe-"+rand.Text())
		d.probed("objects in "+bucket, probe.Parts(d.ctx, objects, backend.At("s3://"+name)))
	}
}
