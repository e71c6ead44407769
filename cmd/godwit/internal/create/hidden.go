package create

import (
	"strings"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/filter"
	"godwit/transfer/errcode"
)

// excusesFolder reports whether rm can ignore its failure to remove a folder. It can if the folder is not empty only
// because of dot files that the server does not list and that the filter would not select anyway. It prints one warning
// per argument.
func (r *removal) excusesFolder(t *removalTarget, entry *pb.Entry) bool {
	folder := client.EntryPath(entry)
	e := entry.GetError()
	if !entry.GetDir() {
		return false
	}
	if e.GetCode() == string(errcode.DestExists) { // a folder is reported after its contents
		return t.excused != "" && strings.HasPrefix(t.excused, folder)
	}
	m := t.request.GetFilter()
	selection := filter.Filter{Include: m.GetInclude(), Exclude: m.GetExclude(), Files: m.GetFiles()}.Compile()
	limitsSize := m.GetMinSize() > 0 || m.GetMaxSize() > 0
	limitsAge := m.GetMinAge() != nil || m.GetMaxAge() != nil
	hasLimits := limitsSize || limitsAge
	selectsHidden := !hasLimits && selection.SelectsDotFiles(folder)
	if e.GetCode() != string(errcode.ListHidden) || selectsHidden {
		return false
	}
	if t.excused == "" {
		r.App.Warn("server does not list dotfiles, so they are left in place along with emptied folders such as " +
			cli.ShownPath(client.EntryPath(t.located(entry))))
	}
	t.excused = folder
	return true
}
