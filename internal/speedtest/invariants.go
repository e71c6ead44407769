package speedtest

// Every package with a simulation or a system test imports speedtest, so none can forget the recounts.
import _ "godwit/internal/invariants/invariantstest" // turns them on
