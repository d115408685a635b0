package main

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the uid that runs the program in the container and owns the data directory.
const imageUser = 65532

// writeImage writes a container image as a tar file in OCI layout.
func (r *release) writeImage(arch, outDir string) error {
	layer, err := r.layer(arch)
	if err != nil {
		return err
	}
	image, err := mutate.ConfigFile(mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON),
		&v1.ConfigFile{OS: "linux", Architecture: arch, Created: v1.Time{Time: buildTime()}, RootFS: v1.RootFS{Type: "layers"},
			Config: v1.Config{
				User: strconv.Itoa(imageUser), WorkingDir: "/var/lib/risknet", Volumes: map[string]struct{}{"/var/lib/risknet": {}},
				Entrypoint: []string{installedProgramDir + "risknet"}, Cmd: []string{"--help"},
				Labels: map[string]string{"org.opencontainers.image.title": "risknet", "org.opencontainers.image.version": r.version,
					"org.opencontainers.image.licenses": "Apache-2.0"},
			}})
	if err != nil {
		return err
	}
	if image, err = mutate.AppendLayers(image, layer); err != nil {
		return err
	}
	tag := strings.ReplaceAll(r.version, "+", "_") // image tags cannot contain +
	dir := filepath.Join(r.workDir, "image-"+arch)
	target, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	name := "risknet:" + tag
	annotations := map[string]string{"org.opencontainers.image.ref.name": name, "io.containerd.image.name": "docker.io/library/" + name}
	if err := target.AppendImage(image, layout.WithAnnotations(annotations)); err != nil {
		return err
	}
	if err := addDockerManifest(target, image, name); err != nil {
		return err
	}
	entries, err := readEntries(dir)
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(outDir, "risknet-"+tag+"-"+arch+".oci.tar"), func(file *os.File) error { return writeTar(file, entries) })
}

// layer returns the image's only layer, with the programs, their licences, their user, the public
// CAs and a data directory.
func (r *release) layer(arch string) (v1.Layer, error) {
	binaries, err := r.programEntries(arch, installedProgramDir[1:])
	if err != nil {
		return nil, err
	}
	entries := []entry{
		{"etc/", 0o755, 0, nil},
		{"etc/passwd", 0o644, 0, []byte("root:x:0:0:root:/:/sbin/nologin\nrisknet:x:65532:65532:risknet:/var/lib/risknet:/sbin/nologin\n")},
		{"etc/group", 0o644, 0, []byte("root:x:0:\nrisknet:x:65532:\n")},
		{"etc/ssl/certs/ca-certificates.crt", 0o644, 0, publicRoots()},
		{"tmp/", 0o1777, 0, nil},
		{"var/lib/risknet/", 0o750, imageUser, nil},
	}
	entries = append(entries, binaries...)
	for _, f := range r.files {
		if strings.HasPrefix(f.path, "/usr/share/doc/") {
			entries = append(entries, entry{f.path[1:], 0o644, 0, f.content})
		}
	}
	archive := &bytes.Buffer{}
	if err := writeTar(archive, entries); err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive.Bytes())), nil },
		tarball.WithMediaType(types.OCILayer))
}

// publicRoots returns Mozilla's CAs. It leaves out those that are trusted only in part, which PEM cannot express.
func publicRoots() (text []byte) {
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return text
}

// addDockerManifest adds manifest.json, which `docker load` requires in Docker 24 and earlier.
func addDockerManifest(target layout.Path, image v1.Image, name string) error {
	manifest, err := image.Manifest()
	if err != nil {
		return err
	}
	blobPath := func(hash v1.Hash) string { return "blobs/" + hash.Algorithm + "/" + hash.Hex }
	var layers []string
	for _, layer := range manifest.Layers {
		layers = append(layers, blobPath(layer.Digest))
	}
	text, err := json.Marshal([]map[string]any{{"Config": blobPath(manifest.Config.Digest), "RepoTags": []string{name}, "Layers": layers}})
	if err != nil {
		return err
	}
	return target.WriteFile("manifest.json", text, 0o644)
}
