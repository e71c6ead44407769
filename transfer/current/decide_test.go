package current

import (
	"slices"
	"testing"
)

// world holds the true answer to each question that Decide may ask.
type world struct {
	last                               *Earlier
	file                               File
	checksum, length, result, progress Answer
}

// decideIn answers questions from w until Decide does something else. It also returns the questions.
func decideIn(r Request, w world) (d Decision, asked []Action) {
	f := Facts{Last: w.last}
	for {
		d = Decide(r, f)
		if slices.Contains(asked, d.Action) {
			return d, asked // the caller would loop
		}
		switch d.Action {
		case ExamineFile:
			f.File = &w.file
		case CompareChecksum:
			f.Checksum = w.checksum
		case CompareLength:
			f.Length = w.length
		case CompareResult:
			f.Result = w.result
		case CompareProgress:
			f.Progress = w.progress
		case Repeat:
			f.Repeated = true
		case Create:
			// A transfer that may not replace a file is rejected.
			if f.File != nil || w.file.Origin == NoFile || r.IfExists == Overwrite || r.IfExists == Skip || r.Move || r.Spooled {
				return d, asked
			}
			f.Occupied = true
			continue
		default:
			return d, asked
		}
		asked = append(asked, d.Action)
	}
}

func TestDecide(t *testing.T) {
	var (
		get       = Request{Start: true}
		cp        = Request{Start: true, IfExists: KeepIdentical}
		fail      = Request{Start: true, IfExists: Fail}
		skip      = Request{Start: true, IfExists: Skip}
		overwrite = Request{Start: true, IfExists: Overwrite}
		ifNewer   = Request{Start: true, IfExists: Overwrite, IfNewer: true}
		named     = Request{Start: true, Named: true}
		post      = Request{Start: true, HasEffects: true}
		checked   = Request{Start: true, HasChecksum: true}
		put       = Request{Start: true, Upload: true}
		move      = Request{Start: true, Move: true, IfExists: Fail}

		completed = &Earlier{Phase: Completed, SameRequest: true}
		failed    = &Earlier{Phase: Failed, SameRequest: true, Asleep: true}
		paused    = &Earlier{Phase: Stopped, SameRequest: true, Asleep: true}
		running   = &Earlier{Phase: Running, SameRequest: true, Opened: true}
		sending   = &Earlier{Phase: Running, SameRequest: true, Opened: true, Pinned: true}

		own     = File{Origin: Own, Recorded: true}
		ofRun   = File{Origin: Own, Recorded: true, OfThisRun: true}
		foreign = File{Origin: Foreign, Continuable: true}

		refresh = Decision{Action: Create, Replace: true}
		compare = Decision{Action: Create, Compare: true}
	)
	with := func(r Request, change func(*Request)) Request {
		change(&r)
		return r
	}
	hasChecksum := func(r *Request) { r.HasChecksum = true }
	detached := func(r *Request) { r.Detached = true }
	for name, c := range map[string]struct {
		request Request
		world
		want Decision
		// asks is set if the source is asked.
		asks bool
	}{
		"first download":                  {get, world{}, do(Create), false},
		"file was removed":                {get, world{last: completed}, do(Create), false},
		"unchanged":                       {get, world{last: completed, file: own, result: Same}, do(Keep), true},
		"changed":                         {get, world{last: completed, file: own, result: Changed}, refresh, true},
		"no validator":                    {get, world{last: completed, file: own, result: Unknown}, refresh, true},
		"gone from the source":            {get, world{last: completed, file: own, result: Refused}, refresh, true},
		"source is down":                  {get, world{last: completed, file: own, result: Unavailable}, Decision{Action: Create, Replace: true, Recheck: true}, true},
		"record expired":                  {get, world{file: File{Origin: Own}}, refresh, false},
		"record expired, touched":         {get, world{file: File{Origin: Unverified}}, compare, false},
		"edited":                          {get, world{last: completed, file: File{Origin: Edited}}, refuse(FileExists), false},
		"foreign":                         {get, world{file: foreign}, refuse(FileExists), false},
		"adopted and unchanged":           {get, world{last: completed, file: File{Origin: Foreign, Recorded: true}, result: Same}, do(Keep), true},
		"adopted and changed":             {get, world{last: completed, file: File{Origin: Foreign, Recorded: true}, result: Changed}, refuse(FileExists), true},
		"another size is declared":        {get, world{last: completed, file: File{Origin: Own, Recorded: true, WrongSize: true}}, refresh, false},
		"suspect":                         {skip, world{last: completed, file: File{Origin: Own, Suspect: true}}, refresh, false},
		"continued, link expired":         {get, world{last: completed, file: ofRun, result: Refused}, do(Keep), true},
		"continued, no validator":         {get, world{last: completed, file: ofRun, result: Unknown}, do(Keep), true},
		"continued, changed":              {get, world{last: completed, file: ofRun, result: Changed}, refresh, true},
		"continued, source is down":       {get, world{last: completed, file: ofRun, result: Unavailable}, Decision{Action: Create, Replace: true, Recheck: true}, true},
		"POST, suspect":                   {post, world{last: completed, file: File{Origin: Own, Suspect: true}}, refuse(AlreadySent), false},
		"POST, --if-newer":                {with(ifNewer, func(r *Request) { r.HasEffects = true }), world{last: completed, file: own}, do(Create), false},
		"continued POST":                  {post, world{last: completed, file: ofRun}, do(Keep), false},
		"POST":                            {post, world{last: completed, file: own}, refuse(AlreadySent), false},
		"POST, overwrite":                 {with(post, func(r *Request) { r.IfExists = Overwrite }), world{last: completed, file: own}, do(Create), false},
		"--continue":                      {with(get, func(r *Request) { r.Continue = true }), world{file: foreign}, Decision{Action: Create, Continue: true}, false},
		"--continue with gaps":            {with(get, func(r *Request) { r.Continue = true }), world{file: File{Origin: Foreign}}, refuse(FileExists), false},
		"spooled":                         {with(cp, func(r *Request) { r.Spooled = true }), world{last: completed, file: own}, do(Create), false},
		"skip":                            {skip, world{last: completed, file: foreign}, do(Keep), false},
		"skip without a record":           {skip, world{file: foreign}, do(Create), false},
		"cp, unchanged":                   {cp, world{last: completed, file: own, result: Same}, do(Keep), true},
		"cp, changed":                     {cp, world{last: completed, file: own, result: Changed}, refuse(FileExists), true},
		"cp, source is down":              {cp, world{last: completed, file: own, result: Unavailable}, refuse(SourceFailed), true},
		"cp, foreign":                     {cp, world{file: foreign}, compare, false},
		"fail, changed":                   {fail, world{last: completed, file: own, result: Changed}, refuse(FileExists), true},
		"overwrite, unchanged":            {overwrite, world{last: completed, file: own, result: Same}, do(Keep), true},
		"overwrite, edited":               {overwrite, world{last: completed, file: File{Origin: Edited}}, do(Create), false},
		"--if-newer, foreign":             {ifNewer, world{file: foreign, result: Same}, do(Keep), true},
		"--if-newer, source down":         {ifNewer, world{file: foreign, result: Unavailable}, Decision{Action: Create, Recheck: true}, true},
		"checksum, foreign":               {checked, world{file: foreign, checksum: Same}, do(Keep), false},
		"checksum, overwrite":             {with(overwrite, hasChecksum), world{file: foreign, checksum: Same}, do(Keep), false},
		"checksum, explicit fail":         {with(fail, hasChecksum), world{file: foreign, checksum: Same, length: Unknown}, refuse(FileExists), true},
		"checksum, own, fail":             {with(fail, hasChecksum), world{last: completed, file: own, checksum: Same}, do(Keep), false},
		"checksum of another file":        {checked, world{file: foreign, checksum: Changed, length: Unknown}, refuse(FileExists), true},
		"checksum, shorter file":          {checked, world{file: foreign, checksum: Changed, length: Changed}, Decision{Action: Create, Continue: true}, true},
		"checksum, edited":                {checked, world{last: completed, file: File{Origin: Edited}, checksum: Changed}, refuse(WrongChecksum), false},
		"checksum is mistyped":            {checked, world{last: completed, file: own, checksum: Changed, result: Same}, refuse(WrongChecksum), true},
		"checksum of a new version":       {checked, world{last: completed, file: own, checksum: Changed, result: Changed}, refresh, true},
		"checksum, skip, detached":        {with(with(skip, hasChecksum), detached), world{last: completed, file: foreign, checksum: Changed}, do(Create), false},
		"named, detached, source is down": {with(named, detached), world{last: completed, result: Unavailable}, do(Keep), true},
		"checksum, skip":                  {with(skip, hasChecksum), world{last: completed, file: foreign, checksum: Changed}, refuse(WrongChecksum), false},

		"failed":                       {get, world{last: failed}, do(Resume), false},
		"failed check, then unchanged": {get, world{last: failed, file: own, result: Same}, do(Keep), true},
		"failed check, then changed":   {get, world{last: failed, file: own, result: Changed}, Decision{Action: Resume, Replace: true}, true},
		"failed, then a foreign file":  {get, world{last: failed, file: foreign}, refuse(FileExists), false},
		"failed, then a file for cp":   {cp, world{last: failed, file: foreign}, compare, false},
		"paused":                       {get, world{last: paused}, do(Resume), false},
		"paused, --no-start":           {Request{}, world{last: paused}, do(Join), false},
		"running":                      {get, world{last: running, progress: Same}, do(Join), true},
		"running, changed":             {get, world{last: running, progress: Changed}, do(Interrupt), true},
		"running, no validator":        {get, world{last: running, progress: Unknown}, do(Join), true},
		"running, --if-newer":          {ifNewer, world{last: running, progress: Unknown}, do(Await), true},
		"running, --if-newer --detach": {with(ifNewer, detached), world{last: running, progress: Unknown}, do(Join), true},
		"resumable, --if-newer":        {ifNewer, world{last: &Earlier{Phase: Running, SameRequest: true, Opened: true, Resumable: true}}, do(Interrupt), false},
		"opening, overwrite":           {overwrite, world{last: &Earlier{Phase: Running, SameRequest: true, Opening: true}}, do(Await), false},
		"opening":                      {get, world{last: &Earlier{Phase: Running, SameRequest: true, Opening: true}}, do(Join), false},
		"renewed signature":            {get, world{last: &Earlier{Phase: Waiting, SameSource: true}}, do(Join), false},
		"other source runs":            {get, world{last: &Earlier{Phase: Running}}, do(Create), false},
		"other source is paused":       {get, world{last: &Earlier{Phase: Stopped, Asleep: true}}, do(Resume), false},
		"other source in background":   {get, world{last: &Earlier{Phase: Stopped, Asleep: true, Background: true}}, do(Create), false},
		"corrected host":               {get, world{last: &Earlier{Phase: Waiting, SamePath: true, Failing: true}}, do(Join), false},
		"other host, --detach":         {with(get, detached), world{last: &Earlier{Phase: Waiting, SamePath: true, Failing: true}}, do(Create), false},
		"other options":                {get, world{last: &Earlier{Phase: Running, Conflict: OtherOptions}}, refuse(Busy), false},
		"other disk":                   {get, world{last: &Earlier{Phase: Stopped, Conflict: OtherDisk}}, do(Supersede), false},
		"lost response":                {post, world{last: &Earlier{Phase: Completed, SameRequest: true, OfThisCall: true}, file: own}, do(Join), false},

		"named, unchanged":      {named, world{last: completed, result: Same}, do(Keep), true},
		"named, changed":        {named, world{last: completed, result: Changed}, refuse(IDUsed), true},
		"named, source is down": {named, world{last: completed, result: Unavailable}, refuse(SourceFailed), true},
		"named, canceled":       {named, world{last: &Earlier{Phase: Canceled}}, refuse(IDUsed), false},
		"named, failed":         {named, world{last: failed}, do(Resume), false},
		"named, checksum":       {with(named, hasChecksum), world{last: completed, checksum: Same}, do(Keep), false},
		"named, wrong checksum": {with(named, hasChecksum), world{last: completed, checksum: Changed}, refuse(WrongChecksum), false},
		"named POST":            {with(post, func(r *Request) { r.Named = true }), world{last: completed}, refuse(IDUsed), false},

		"first upload":                {put, world{}, do(Create), false},
		"upload, unchanged":           {put, world{last: completed, result: Same}, do(Keep), true},
		"upload, changed":             {put, world{last: completed, result: Unknown}, do(Create), true},
		"sending":                     {put, world{last: sending, progress: Unknown}, do(Join), true},
		"sending, changed":            {put, world{last: sending, progress: Changed}, do(Supersede), true},
		"sending a POST, changed":     {put, world{last: &Earlier{SameRequest: true, Opened: true, Pinned: true, MustFinish: true}, progress: Changed}, refuse(SourceChanged), true},
		"failed upload, other option": {put, world{last: &Earlier{Phase: Failed, Conflict: OtherOptions}}, do(Supersede), false},
		"failed upload, overtaken":    {put, world{last: &Earlier{Phase: Failed, Conflict: Overtaken}}, do(Create), false},

		"move":               {move, world{file: foreign}, do(Create), false},
		"move, not reported": {move, world{last: completed, result: Same}, do(Keep), true},
		"move, reported":     {move, world{last: &Earlier{Phase: Completed, SameRequest: true, Reported: true}}, do(Create), false},
		"move of a new file": {move, world{last: completed, result: Unknown}, do(Create), true},
		"move that failed":   {move, world{last: failed}, do(Resume), false},
		"move with --detach": {with(move, detached), world{last: completed}, do(Create), false},
	} {
		got, asked := decideIn(c.request, c.world)
		asks := slices.ContainsFunc(asked, func(a Action) bool { return a == CompareResult || a == CompareProgress || a == CompareLength })
		if got != c.want || asks != c.asks {
			t.Errorf("%s: got %+v after the questions %v, want %+v; source asked: want %v", name, got, asked, c.want, c.asks)
		}
	}
}

// Whatever the facts, a file is replaced only with permission, and kept only with evidence.
func TestDecideProtectsFiles(t *testing.T) {
	answers := []Answer{Same, Changed, Unknown, Refused, Unavailable}
	var worlds []world
	for _, last := range []*Earlier{nil, {Phase: Completed, SameRequest: true}, {Phase: Failed, SameRequest: true, Asleep: true}} {
		for origin := Foreign; origin <= Unverified; origin++ {
			for flags := range 1 << 4 {
				file := File{Origin: origin, Recorded: flags&1 != 0, Suspect: flags&2 != 0, WrongSize: flags&4 != 0, Continuable: flags&8 != 0}
				for _, result := range answers {
					worlds = append(worlds,
						world{last: last, file: file, checksum: Same, length: Unknown, result: result},
						world{last: last, file: file, checksum: Changed, length: Changed, result: result})
				}
			}
		}
	}
	for ifExists := Update; ifExists <= Overwrite; ifExists++ {
		for flags := range 1 << 3 {
			r := Request{IfExists: ifExists, Start: true, HasChecksum: flags&1 != 0, HasEffects: flags&2 != 0, Continue: flags&4 != 0}
			for _, w := range worlds {
				d, asked := decideIn(r, w)
				mayReplace := w.file.Origin == Own && (ifExists == Update || w.file.Suspect)
				confirmed := slices.Contains(asked, CompareResult) && w.result == Same
				if r.HasChecksum {
					confirmed = w.checksum == Same
				} else if ifExists == Skip {
					confirmed = true
				}
				if d.Action < Create || (d.Replace && !mayReplace) || (d.Action == Keep && !confirmed) {
					t.Fatalf("%+v in %+v: got %+v", r, w, d)
				}
			}
		}
	}
}
