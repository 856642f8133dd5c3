package asset

import (
	"archive/zip"
	"errors"
	"io/fs"
)

// Entries returns the names in the zip archive that is published for f. It runs no command, so it fails for an
// asset that one produces.
func (f *File) Entries() (names []string, _ error) {
	if len(f.executable) > 0 {
		return nil, errors.New("a command produces it")
	}
	source, err := f.manifest.Source(f.path)
	if err != nil {
		return nil, err
	}
	if f.isArchive() {
		err := walkSource(source, f.manifest.Root, func(_, name string, _ fs.FileInfo) error {
			names = append(names, name)
			return nil
		})
		return names, err
	}
	archive, err := zip.OpenReader(source)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	for _, entry := range archive.File {
		names = append(names, entry.Name)
	}
	return names, nil
}
