package speedtest

// Enable invariant checks here, because every package with simulation or system tests imports speedtest and so cannot
// forget to turn them on.
import _ "godwit/internal/invariants/invariantstest" // turns them on
