package cli

// flagHint is the hint shown when the user passes a flag from another tool, such as curl or rsync.
type flagHint struct {
	// names are the flags, without dashes.
	names string
	// in lists the commands that the hint applies to; empty means all. A hint that begins with "use --FLAG" applies
	// only where that flag is available. A sample value in braces is replaced with the user's value; see
	// [App.withValue].
	in     string
	advice string
}

// Command sets for flagHint.in. Short flags are interpreted as in curl and wget for get and put, as in scp and cp for
// cp and mv, and as in rsync for sync.
const (
	likeCurl  = "get put"
	likeCp    = "cp mv"
	copying   = "get put cp mv sync"
	anyPlaces = copying + " ls rm check"
)

// flagHints lists hints for curl, wget, aria2, scp, rsync, rclone and aws flags. The first applicable row is used. If
// no row applies, the error says that there is no equivalent.
var flagHints = []flagHint{
	// Resuming and existing files.
	{"C", likeCurl, "this flag is not needed because godwit resumes when you run the command again"},
	{"continue continue-at partial partial-dir", copying, "this flag is not needed because godwit resumes when you run the command again"},
	{"N timestamping z time-cond conditional-get", "get", "use --if-newer, which downloads the file again if it changed on the server"},
	{"no-clobber ignore-existing no-overwrite", "", "use --if-exists skip"},
	{"immutable", "", "use --if-exists fail"},
	{"allow-overwrite clobber", "", "use --if-exists overwrite, which replaces the destination file"},
	{"f force", likeCp, "use --if-exists overwrite, which replaces the destination file"},
	{"f force", "rm", "use --yes to remove the files without confirmation"},
	{"c checksum", "sync", "use --compare checksum"},
	{"c checksum download", "check", "use --content"},
	{"size-only", "", "use --compare size"},
	{"b backup", "sync cp mv", "use --backup-suffix TEXT"},
	{"suffix", "sync cp mv", "use --backup-suffix {TEXT}"},
	{"update", "", "use --update"},
	{"dryrun", "", "use --dry-run"},

	// Removing.
	{"remove-source-files", "sync", "use --remove-source"},
	{"remove-source-files remove-source", "get put cp", "to remove source files after copying, use 'godwit mv'"},
	{"remove-source-files remove-source delete-empty-src-dirs", "mv", "this flag is not needed because its behavior is the default"},
	{"delete-before", "sync", "use --delete=all, which deletes after copying; on a full disk, add --ignore-errors to free up space"},
	{"del delete-during delete-delay delete-after", "sync", "use --delete=all, which deletes all files in DST that are not in SRC"},
	{"delete", "get put cp", "to delete all files in DST that are not in SRC, use 'godwit sync --delete=all'"},

	// Folders.
	{"a archive", "sync", "this flag is not needed for subfolders, symlinks and modification times. Ownership is never copied. " +
		"Add --perms locally or with SFTP"},
	{"r recursive", "sync check", "this flag is not needed because subfolders are always included"},
	{"r recursive", "put", "this flag is not needed because folders are uploaded with their subfolders if URL ends in a slash"},
	{"R", "cp mv ls rm", "use --recursive"},
	{"a archive", likeCp, "use --recursive; for permissions between local folders, see 'godwit sync --help-all'"},
	{"t times", "sync", "this flag is not needed because modification times are preserved if the destination supports it"},
	{"p preserve", likeCp, "to preserve permissions locally or over SFTP, use 'godwit sync --perms'"},
	{"p", "sync", "use --perms if both folders are local or on SFTP, otherwise omit it"},
	{"l", "sync", "this flag is not needed because symlinks are kept between local folders"},
	{"create-empty-src-dirs", "", "this flag is not needed because its behavior is the default"},
	{"L copy-links follow-symlinks", "sync cp mv", "use --links follow-all if SRC is local or on SFTP or FTP, otherwise omit it"},
	{"no-follow-symlinks skip-links", "sync", "use --links skip"},
	{"no-parent no-host-directories", "get", "this flag is not needed because only files under the URL are saved, directly in DEST"},
	{"create-dirs mkpath", copying, "this flag is not needed because missing folders are created"},
	{"A", "get", "for a user agent, use --header {User-Agent: NAME}; to select files, use 'godwit get -r --include PATTERN'"},
	{"R", "get", "to keep the server's timestamp, use 'godwit get --remote-time'; to skip files, use 'godwit get -r --exclude PATTERN'"},
	{"m", "get", "for a time limit, use --max-time {10m}; for a mirror, use 'godwit sync URL FOLDER'"},
	{"accept", "", "use --include {PATTERN}"},
	{"reject", "", "use --exclude {PATTERN}"},
	{"filter", "", "use --include PATTERN and --exclude PATTERN"},
	{"filter-from", "", "use --include-from FILE and --exclude-from FILE"},
	{"include exclude", "put", "to select files, use 'godwit cp -r --include PATTERN --exclude PATTERN'"},
	{"include accept filter", "ls", "to select files, use a quoted wildcard: 'DIR/*.csv', or 'DIR/**.csv' to include subfolders"},
	{"fast-list", anyPlaces, "this flag is not needed because the listing method is chosen automatically"},

	// Requests and logins.
	{"insecure no-check-certificate no-verify-ssl", "", "use --insecure-tls"},
	{"ca-certificate ca-bundle ca-cert", "", "use --cacert {FILE}"},
	{"d", "get", "for a request body, use 'godwit get --data-raw TEXT' or 'godwit get --body FILE'; for a folder, use --directory-prefix FOLDER"},
	{"data post-data", "get", "use --data-raw TEXT, or --body FILE"},
	{"data data-raw data-binary post-data", "", "use --body FILE"},
	{"post-file", "", "use --body {FILE}"},
	{"I head", "get", "printing headers is not supported"},
	{"T", "get", "to upload a file, use 'godwit put FILE URL'; for a slow server, use --first-byte-timeout {1h}"},
	{"F form", "get", "to send a form, use 'godwit put --form NAME=VALUE URL'"},
	{"T upload-file", likeCurl, "to upload a file, use 'godwit put FILE URL'"},
	{"A U", likeCurl, "use --header {User-Agent: NAME}"},
	{"user-agent", "", "use --header {User-Agent: NAME}"},
	{"e referer", likeCurl, "use --header {Referer: URL}"},
	{"b cookie", likeCurl, "use --load-cookies FILE, or --header 'Cookie: NAME=VALUE'"},
	{"cookie-jar", "", "use --save-cookies {FILE}"},
	{"request", "", "use --method {METHOD}"},
	{"password", "", "use --secret-file FILE, with the password in that file"},
	{"password http-password http-passwd ftp-password ftp-passwd", anyPlaces, "pass it with the username: --user USER:PASSWORD"},
	{"password http-password http-passwd ftp-password ftp-passwd", "", "use --user USER:PASSWORD"},
	{"http-user ftp-user", "", "use --user {USER}:PASSWORD"},
	{"netrc", anyPlaces, "this flag is not needed because ~/.netrc is read by default"},
	{"all-proxy", "", "use --proxy {URL}"},
	{"e rsh", "sync", "SFTP is built in: use sftp://USER@HOST:PORT/PATH, and pass settings with --ssh-option NAME=VALUE"},
	{"port", anyPlaces, portAdvice},
	{"i", likeCp, "use --key FILE for an SSH key (prompting before overwriting is not supported)"},
	{"F", likeCp, "use --ssh-config {FILE}"},
	{"J", likeCp, "use --ssh-option ProxyJump={HOST}"},

	// Speed and time.
	{"max-time", "", "use --timeout {10m}"},
	{"m", "put", "use --timeout {10m}"},
	{"t", "get", triesAdvice},
	{"failed", "sync", "this flag is not needed because every run retries failed files; to retry only those in a named sync, use 'godwit sync run NAME --failed'"},
	{"listen", "serve", "use --api-addr {HOST:PORT}"},
	{"retry low-level-retries", "", "use --retries {5}"},
	{"tries max-tries", "", triesAdvice},
	{"bwlimit", "", "use --limit-rate {5000K} (a number without a unit is in bytes per second)"},
	{"max-download-limit", "", "use --limit-rate {10M}, in bytes per second"},
	{"l", likeCp, "use --limit-rate, in bytes per second: 8000 in scp is 1000K"},
	{"max-overall-download-limit", "", "use --total-rate {10M}"},
	{"tpslimit", "", "use --request-rate {10}, in requests per second to each server or bucket"},
	{"tpslimit-burst", anyPlaces, "bursts are not supported because rate-limited requests are evenly spaced"},
	{"transfers checkers max-connections", "", "use --host-connections {4} to set a limit; the default is automatic"},
	{"j max-concurrent-downloads parallel-max", "get put cp", "use --slots {8} to set a limit; the default is automatic"},
	{"j max-concurrent-downloads parallel-max Z parallel", copying, "this flag is not needed because files are copied in parallel"},
	{"split max-connection-per-server multi-thread-streams", "get put cp mv", connectionsAdvice},

	// S3.
	{"endpoint-url s3-endpoint", anyPlaces, "set AWS_ENDPOINT_URL={URL}, or configure the server with 'godwit remote create --endpoint URL'"},
	{"profile s3-profile", anyPlaces, "set AWS_PROFILE={NAME}"},
	{"region s3-region", anyPlaces, "set AWS_REGION={REGION}"},
	{"s3-storage-class", "", "use --storage-class {CLASS}"},
	{"acl s3-acl", "", "use --s3-header {x-amz-acl: VALUE}"},
	{"sse", "", "use --s3-header {x-amz-server-side-encryption: AES256}"},
	{"content-type", "", "use --s3-header {Content-Type: VALUE} for objects in S3"},
	{"cache-control", "", "use --s3-header {Cache-Control: VALUE} for objects in S3"},
	{"content-encoding", "", "use --s3-header {Content-Encoding: VALUE} for objects in S3"},
	{"header-upload", "", "use --s3-header 'Name: value' for objects in S3"},
	{"metadata", "", "use --s3-header 'x-amz-meta-NAME: VALUE' to add metadata; source metadata is preserved"},
	{"config", anyPlaces, "to import rclone remotes, run 'godwit remote import FILE'"},

	// Output.
	{"output-dir dir", "", "use --directory-prefix {FOLDER}"},
	{"output-document", "", "use --out {FILE}"},
	{"i itemize-changes", "sync", "use --verbose"},
	{"v verbose debug", "", "use --log-level debug"},
	{"P progress progress-bar show-progress info stats", copying, "this flag is not needed because progress is shown by default"},
	{"s", "put", "use --quiet"},
	{"silent only-show-errors", "", "use --quiet"},
	{"no-verbose", "", "use --no-progress"},
	{"human-readable", "", "use --human"},
	{"summarize", "", "use --total"},
	{"l a", "ls", "this flag is not needed because all files are listed with their sizes and times"},

	// These flags have no equivalent in any godwit command.
	{names: "compress compressed owner g D devices specials hard-links acls X xattrs S sparse chmod chown"},
	{names: "one-file-system link-dest relative existing append append-verify ignore-times track-renames"},
	{names: "max-depth level cut-dirs no-directories convert-links page-requisites spider range min-split-size"},
}

const (
	portAdvice        = "specify the port in the URL: sftp://USER@HOST:PORT/PATH"
	triesAdvice       = "use --retries {5}, or --retry-for 14d instead of unlimited retries"
	connectionsAdvice = "use --connections {16} to limit connections; the default is automatic"
)

// lookalike is another program's flag that means something different in godwit.
type lookalike struct {
	// typed is a regular expression matched against the start of "ARG NEXT", where NEXT is the following argument.
	typed string
	// flag is the godwit flag with the same spelling, if any.
	flag string
	// certain reports whether the next argument shows that the user cannot have meant the godwit flag. If certain is
	// nil or returns false, this entry is used only to explain a command line that is invalid anyway.
	certain    func(a *App, next string) bool
	in, advice string
}

// lookalikes lists flags from other tools that mean something different in godwit. The first matching entry is used.
var lookalikes = []lookalike{
	{`-nc `, "namespace", nil, "get", "use --if-exists skip to keep existing files"},
	{`-n[pH] `, "namespace", nil, "get", "this flag is not needed because only files under the URL are saved, directly in DEST"},
	{`-nv `, "namespace", nil, "get", "use --no-progress for less output"},
	{`-nd `, "namespace", nil, "get", "this wget flag is not supported"},
	{`-n `, "namespace", nil, likeCurl, "curl's -n is not needed because ~/.netrc is read by default"},
	{`-r?nr? `, "namespace", nil, likeCp, "use --dry-run for a dry run, or --if-exists skip to keep existing files"},
	{`-r?n[arvz]* `, "namespace", nil, "sync rm", "use --dry-run for a dry run"},
	{`-r?u[arvznqP]* `, "user", nil, "sync cp mv", "use --update to keep newer files"},
	{`--checksum [^:=]*(:/|$)`, "checksum", nil, likeCp, "to compare files by content, use 'godwit sync --compare checksum'"},
	{`-H `, "header", nil, "sync", "preserving hard links is not supported"},
	{`-x `, "proxy", nil, "sync", "restricting to one file system is not supported"},
	{`-s ?\d\d?( |$)`, "silent", isNoDestination, "get", connectionsAdvice},
	{`-k ?\d+[KM]( |$)`, "insecure-tls", isNoDestination, "get", "this flag is not needed because the part size is chosen automatically"},
	{`-P ?\d+( |$)`, "", nil, "put cp mv", portAdvice},
	{`-i .*(\bid_(rsa|ecdsa|ed25519)|\.pem)$`, "input-file", isNoList, likeCurl, "use --key FILE for an SSH key"},
	{`-o ?[A-Z]\w+=`, "output", nil, anyPlaces, "use --ssh-option NAME=VALUE to set an SSH option"},
}

// foreignCommands lists hints for rclone, aws and shell commands.
var foreignCommands = []struct{ names, advice string }{
	{"download fetch pull copyurl wget curl", "use 'godwit get'"},
	{"upload push send", "use 'godwit put'"},
	{"copy", "to copy new and changed files in a folder, use 'godwit sync SRC DST'; for single files, 'godwit cp'"},
	{"copyto", "use 'godwit cp SRC DST --if-exists overwrite', which replaces DST"},
	{"scp", "use 'godwit cp', or for a folder 'godwit cp -r'"},
	{"move moveto rename", "use 'godwit mv', or for a folder 'godwit mv -r'"},
	{"delete deletefile del remove unlink", "to remove files, use 'godwit rm'"},
	{"purge", "to remove a folder with all its files, use 'godwit rm -r'"},
	{"mirror rsync", "use 'godwit sync'"},
	{"du size ncdu", "use 'godwit ls -r --total --human'"},
	{"list dir lsd lsf lsl", "for files, use 'godwit ls'; for transfers, 'godwit transfer ls'"},
	{"tree find", "use 'godwit ls -r'"},
	{"lsjson", "use 'godwit ls -o json'"},
	{"diff cmp compare", "use 'godwit check'"},
	{"cat", "use 'godwit cp SRC -'"},
	{"rcat", "use 'godwit cp - DST'"},
	{"config configure listremotes", "to manage remotes and credentials, use 'godwit remote'"},
	{"s3", "run the command without \"s3\", for example 'godwit ls s3://BUCKET/'"},
	{"mkdir", "folders are created automatically when files are copied into them"},
	{"mb rb", "godwit does not create or remove buckets"},
	{"rmdir rmdirs mount bisync touch dedupe presign md5sum sha1sum hashsum", "godwit has no equivalent command"},
}
