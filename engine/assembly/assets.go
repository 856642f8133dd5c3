package assembly

import (
	"fmt"

	"github.com/org/cdkd-action/engine/value"
)

// An AssetManifest lists the assets of one stack. Source paths are checked only for publishing, so
// a plan works without the sources.
type AssetManifest struct {
	File   string // the manifest's path, including the directory
	Dir    string // the base of relative source paths
	Root   string // the directory that sources must stay within
	Files  []FileAsset
	Images []ImageAsset
}

// A FileAsset is a file, or a directory to zip.
type FileAsset struct {
	ID, DisplayName string
	Path            string   // the source, relative to the manifest's directory
	Packaging       string   // "file" or "zip"
	Executable      []string // a command that produces the file, instead of Path
	Destinations    []FileDestination
}

// A FileDestination is where a file is published. Its fields may contain placeholders such as
// ${AWS::AccountId}.
type FileDestination struct {
	ID, Bucket, Key, Region string
	// Owned is true if the bucket must belong to the account that is being deployed to.
	Owned bool
}

// An ImageAsset is a container image to be built.
type ImageAsset struct {
	ID, DisplayName string
	Source          *value.Object // the build settings, as written in the asset manifest
	Destinations    []ImageDestination
}

// An ImageDestination is where an image is published. Its fields may contain placeholders such as
// ${AWS::AccountId}.
type ImageDestination struct {
	ID, Repository, Tag, Region string
}

type assetFile struct {
	Version string        `json:"version"`
	Files   *value.Object `json:"files"`
	Images  *value.Object `json:"dockerImages"`
}

func (r *reader) readAssets(dir, file string) (*AssetManifest, error) {
	body, err := readFile(file)
	if err != nil {
		return nil, err
	}
	var written assetFile
	if err := decode(body, &written); err != nil {
		return nil, err
	}
	r.noteUnknown("AssetManifest", body)
	m := &AssetManifest{File: file, Dir: dir, Root: r.a.Dir}
	for id := range written.Files.All() {
		var f struct {
			DisplayName string `json:"displayName"`
			Source      struct {
				Path       string   `json:"path"`
				Packaging  string   `json:"packaging"`
				Executable []string `json:"executable"`
			} `json:"source"`
			Destinations *value.Object `json:"destinations"`
		}
		if err := decodeMember(written.Files, id, &f); err != nil {
			return nil, fmt.Errorf("files.%s: %w", id, err)
		}
		a := FileAsset{ID: id, DisplayName: f.DisplayName, Path: f.Source.Path, Packaging: f.Source.Packaging, Executable: f.Source.Executable}
		if a.Packaging == "" {
			a.Packaging = "file"
		}
		switch {
		case a.Packaging != "file" && a.Packaging != "zip":
			return nil, fmt.Errorf("files.%s: unknown packaging %q; expected file or zip", id, a.Packaging)
		case len(a.Executable) > 0 && a.Path != "":
			return nil, fmt.Errorf("files.%s: the source has both a path and an executable", id)
		case len(a.Executable) == 0 && a.Path == "":
			return nil, fmt.Errorf("files.%s: the source has neither a path nor an executable", id)
		}
		for name := range f.Destinations.All() {
			var d struct {
				Bucket string `json:"bucketName"`
				Key    string `json:"objectKey"`
				Region string `json:"region"`
			}
			if err := decodeMember(f.Destinations, name, &d); err != nil {
				return nil, fmt.Errorf("files.%s: destinations.%s: %w", id, name, err)
			}
			if d.Bucket == "" || d.Key == "" {
				return nil, fmt.Errorf("files.%s: destinations.%s needs bucketName and objectKey", id, name)
			}
			a.Destinations = append(a.Destinations, FileDestination{ID: name, Bucket: d.Bucket, Key: d.Key, Region: d.Region})
		}
		m.Files = append(m.Files, a)
	}
	for id := range written.Images.All() {
		var i struct {
			DisplayName  string        `json:"displayName"`
			Source       *value.Object `json:"source"`
			Destinations *value.Object `json:"destinations"`
		}
		if err := decodeMember(written.Images, id, &i); err != nil {
			return nil, fmt.Errorf("dockerImages.%s: %w", id, err)
		}
		a := ImageAsset{ID: id, DisplayName: i.DisplayName, Source: i.Source}
		for name := range i.Destinations.All() {
			var d struct {
				Repository string `json:"repositoryName"`
				Tag        string `json:"imageTag"`
				Region     string `json:"region"`
			}
			if err := decodeMember(i.Destinations, name, &d); err != nil {
				return nil, fmt.Errorf("dockerImages.%s: destinations.%s: %w", id, name, err)
			}
			if d.Repository == "" || d.Tag == "" {
				return nil, fmt.Errorf("dockerImages.%s: destinations.%s needs repositoryName and imageTag", id, name)
			}
			a.Destinations = append(a.Destinations, ImageDestination{name, d.Repository, d.Tag, d.Region})
		}
		m.Images = append(m.Images, a)
	}
	return m, nil
}

// decodeMember decodes one member of a parsed object.
func decodeMember(o *value.Object, name string, into any) error {
	body, err := value.Marshal(o.Value(name))
	if err != nil {
		return err
	}
	return decode(body, into)
}

// Source resolves a source path from the manifest.
func (m *AssetManifest) Source(path string) (string, error) {
	return resolveInside(m.Root, m.Dir, path)
}
