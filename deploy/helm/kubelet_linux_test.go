//go:build integration

package helm_test

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"godwit/internal/cloudtest"
)

// podSpec has the fields of a pod that decide what its processes see.
type podSpec struct {
	ServiceAccountName string
	SecurityContext    struct {
		RunAsUser, RunAsGroup, FSGroup uint32
		FSGroupChangePolicy            string
	}
	InitContainers, Containers []containerSpec
	Volumes                    []volume
}

type containerSpec struct {
	Image         string
	Command, Args []string
	Env           []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	SecurityContext struct{ ReadOnlyRootFilesystem bool }
	EnvFrom         []struct{ SecretRef struct{ Name string } }
	VolumeMounts    []struct {
		Name, MountPath string
		ReadOnly        bool
	}
}

// volume is a volume, or one of the sources of a projected volume.
type volume struct {
	Name                         string
	ConfigMap, Secret, Projected *source
	ServiceAccountToken          *struct{ Path string }
	EmptyDir                     *struct{}
	PersistentVolumeClaim        *struct{ ClaimName string }
}

type source struct {
	Name, SecretName string
	DefaultMode      fs.FileMode
	Items            []struct{ Key, Path string }
	Sources          []volume
}

// image describes a container image.
type image struct {
	entrypoint []string
	env        []string
	// files has the file of this machine for each path in the image.
	files map[string]string
}

// pod stands in for the kubelet. Each container gets a root folder with the files of its image and
// its volumes, and runs as the user of the pod. Probes, limits and seccomp are missing.
type pod struct {
	*cluster
	name    string
	labels  map[string]string
	spec    podSpec
	images  map[string]image
	volumes string
	// main is the only container that is not an init container.
	main *container
}

// createPod submits a manifest, and prepares the pod that the API server has made of it.
func (c *cluster) createPod(manifest string, images map[string]image) *pod {
	c.Helper()
	c.write("pod.yaml", manifest)
	var admitted struct {
		Metadata struct {
			Name   string
			Labels map[string]string
		}
		Spec podSpec
	}
	c.decode("kubectl create --dry-run=server --validate=strict --filename pod.yaml --output json", &admitted)
	p := &pod{cluster: c, name: admitted.Metadata.Name, labels: admitted.Metadata.Labels, spec: admitted.Spec, images: images, volumes: c.TempDir()}
	c.must(syscall.Sethostname([]byte(p.name)))
	p.syncVolumes()
	for _, spec := range p.spec.InitContainers {
		if out, err := p.newContainer(spec).command().CombinedOutput(); err != nil {
			c.Fatalf("the init container %s: %v, want exit code 0\n%s", spec.Command, err, out)
		}
	}
	p.main = p.newContainer(p.spec.Containers[0])
	return p
}

// syncVolumes gives the volumes the current content of their ConfigMaps and Secrets.
func (p *pod) syncVolumes() {
	for _, v := range p.spec.Volumes {
		folder := filepath.Join(p.volumes, v.Name)
		if v.PersistentVolumeClaim != nil {
			p.attach(p.claim(v.PersistentVolumeClaim.ClaimName), folder)
			continue
		}
		p.must(os.MkdirAll(folder, 0o700))
		p.own(folder, 0o777|fs.ModeSetgid)
		if v.EmptyDir != nil {
			continue
		}
		// Each file is a link into ..data, which is a link to the current version of all files.
		data := filepath.Join(folder, "..data")
		previous, _ := filepath.EvalSymlinks(data)
		version, err := os.MkdirTemp(folder, "..")
		p.must(err)
		p.own(version, 0o755|fs.ModeSetgid)
		for name, content := range p.files(v) {
			p.must(os.WriteFile(filepath.Join(version, name), content, 0o600))
			// With fsGroup, the group may read every file.
			p.own(filepath.Join(version, name), cmp.Or(v.ConfigMap, v.Secret, v.Projected).DefaultMode|0o440)
			if err := os.Symlink("..data/"+name, filepath.Join(folder, name)); !os.IsExist(err) {
				p.must(err)
			}
		}
		p.must(os.Symlink(filepath.Base(version), data+"_tmp"))
		p.must(os.Rename(data+"_tmp", data))
		p.must(os.RemoveAll(previous))
	}
}

// claim returns the folder of a persistent volume.
func (c *cluster) claim(name string) string {
	folder := filepath.Join(c.home, "claims", name)
	c.must(os.MkdirAll(folder, 0o755))
	return folder
}

// attach links a persistent volume into the pod, and gives its files to the fsGroup.
func (p *pod) attach(claim, link string) {
	if err := os.Symlink(claim, link); os.IsExist(err) {
		return
	}
	info, err := os.Stat(link)
	p.must(err)
	if user := p.spec.SecurityContext; user.FSGroupChangePolicy != "OnRootMismatch" || info.Sys().(*syscall.Stat_t).Gid != user.FSGroup {
		p.sh(fmt.Sprintf("cd %s; chgrp -R %d .; chmod -R ug+rwX .; find . -type d -exec chmod g+s {} +", claim, user.FSGroup))
	}
}

// own gives a file to root and to the fsGroup of the pod.
func (p *pod) own(path string, mode fs.FileMode) {
	p.must(os.Chown(path, 0, int(p.spec.SecurityContext.FSGroup)))
	p.must(os.Chmod(path, mode))
}

// files returns the content of a volume by path.
func (p *pod) files(v volume) map[string][]byte {
	files := map[string][]byte{}
	switch {
	case v.Projected != nil:
		for _, part := range v.Projected.Sources {
			maps.Copy(files, p.files(part))
		}
		return files
	case v.ServiceAccountToken != nil:
		files[v.ServiceAccountToken.Path] = []byte(p.sh("kubectl create token " + p.spec.ServiceAccountName))
		return files
	case v.Secret != nil:
		return p.selected(p.secret(v.Secret.SecretName), v.Secret)
	case v.ConfigMap != nil:
		var object struct{ Data map[string]string }
		p.decode("kubectl get --output json configmap "+v.ConfigMap.Name, &object)
		for key, text := range object.Data {
			files[key] = []byte(text)
		}
		return p.selected(files, v.ConfigMap)
	}
	p.Fatalf("the kind of the volume %s is unknown", v.Name)
	return nil
}

func (p *pod) secret(name string) map[string][]byte {
	var object struct{ Data map[string][]byte }
	p.decode("kubectl get --output json secret "+name, &object)
	return object.Data
}

// selected returns the items that a source names, or all of them if it names none.
func (p *pod) selected(data map[string][]byte, s *source) map[string][]byte {
	if len(s.Items) == 0 {
		return data
	}
	files := map[string][]byte{}
	for _, item := range s.Items {
		if data[item.Key] == nil {
			p.Fatalf("%s%s has no key %s", s.Name, s.SecretName, item.Key)
		}
		files[item.Path] = data[item.Key]
	}
	return files
}

// container is the root folder, the command line and the environment of a process.
type container struct {
	pod *pod
	// root is the folder in which the test writes files. The process sees it through the mount view.
	root, view string
	argv, env  []string
}

func (p *pod) newContainer(spec containerSpec) *container {
	repository, _, _ := strings.Cut(spec.Image, ":")
	from, known := p.images[repository]
	if !known {
		p.Fatalf("the image %s is unknown", spec.Image)
	}
	c := &container{pod: p, root: p.TempDir(), view: p.TempDir(), env: slices.Clone(from.env)}
	p.must(os.Chmod(c.root, 0o755))
	p.must(os.Mkdir(filepath.Join(c.root, "tmp"), 0o700))
	p.must(os.Chmod(filepath.Join(c.root, "tmp"), 0o777|fs.ModeSticky))
	c.mount(c.root, "/", spec.SecurityContext.ReadOnlyRootFilesystem)
	p.must(os.Mkdir(filepath.Join(c.root, "proc"), 0o755))
	p.must(syscall.Mount("proc", filepath.Join(c.view, "proc"), "proc", syscall.MS_RDONLY, ""))
	for path, file := range from.files {
		c.write(path, "")
		c.mount(file, path, true)
	}
	for _, m := range spec.VolumeMounts {
		p.must(os.MkdirAll(filepath.Join(c.root, m.MountPath), 0o755))
		c.mount(filepath.Join(p.volumes, m.Name), m.MountPath, m.ReadOnly)
	}
	c.write("/dev/null", "")
	c.mount(os.DevNull, "/dev/null", false)

	for _, e := range spec.EnvFrom {
		for name, value := range p.secret(e.SecretRef.Name) {
			c.env = append(c.env, fmt.Sprintf("%s=%s", name, value))
		}
	}
	var references []string
	for _, e := range spec.Env {
		e.Value = strings.NewReplacer(references...).Replace(e.Value)
		if field := e.ValueFrom.FieldRef.FieldPath; field == "metadata.name" {
			e.Value = p.name
		} else if label, ok := strings.CutPrefix(field, "metadata.labels"); ok {
			e.Value = p.labels[strings.Trim(label, "[']")]
		}
		c.env = append(c.env, e.Name+"="+e.Value)
		references = append(references, "$("+e.Name+")", e.Value)
	}
	if spec.Command == nil {
		spec.Command = from.entrypoint
	}
	for _, arg := range slices.Concat(spec.Command, spec.Args) {
		c.argv = append(c.argv, strings.NewReplacer(references...).Replace(arg))
	}
	return c
}

// write creates a file that belongs to root and that all may read.
func (c *container) write(path, content string) {
	path = filepath.Join(c.root, path)
	c.pod.must(os.MkdirAll(filepath.Dir(path), 0o755))
	c.pod.must(os.WriteFile(path, []byte(content), 0o644))
}

func (c *container) mount(source, path string, readOnly bool) {
	target := filepath.Join(c.view, path)
	c.pod.must(syscall.Mount(source, target, "", syscall.MS_BIND, ""))
	c.pod.Cleanup(func() { syscall.Unmount(target, syscall.MNT_DETACH) })
	if readOnly {
		c.pod.must(syscall.Mount("", target, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
	}
}

// command returns the container's own command, or another one as for kubectl exec.
func (c *container) command(argv ...string) *exec.Cmd {
	if argv == nil {
		argv = c.argv
	}
	user := c.pod.spec.SecurityContext
	program := argv[0]
	if !filepath.IsAbs(program) {
		program = "/bin/" + program
	}
	cmd := exec.CommandContext(c.pod.Context(), program, argv[1:]...)
	cmd.Dir = "/"
	cmd.Env = cloudtest.Environ(nil, c.env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Chroot:     c.view,
		Credential: &syscall.Credential{Uid: user.RunAsUser, Gid: user.RunAsGroup, Groups: []uint32{user.FSGroup}},
		Pdeathsig:  syscall.SIGKILL,
	}
	return cmd
}
