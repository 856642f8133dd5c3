package ownership

import (
	"path"
	"slices"

	"github.com/org/cdkd-action/engine/value"
	"github.com/org/cdkd-action/internal/aws/asset"
)

// The properties that say which files the handler of a BucketDeployment uploads.
const (
	sourcesProperty = "SourceObjectKeys"
	extractProperty = "Extract"
)

// sourceFiles are the files that a BucketDeployment uploads, by their paths below its prefix.
type sourceFiles struct {
	paths map[string]bool
	// incomplete is set if a source is not an asset that can be read, such as an archive in another bucket.
	incomplete bool
}

// readSources lists a BucketDeployment's sources in the assembly.
func (p *Prover) readSources(properties *value.Object) sourceFiles {
	top := p.Stack.Top().Target
	// After an error, no source is among the assets.
	assets, _ := asset.Files(top.Assets, asset.Environment{Stack: top.Name, AccountID: p.Stack.Run.Env.AccountID(), Region: top.Region})
	extract, _ := value.Text(properties.Value(extractProperty))
	files := sourceFiles{paths: map[string]bool{}}
	for _, source := range value.AsList(properties.Value(sourcesProperty)) {
		key, known := source.(string)
		i := slices.IndexFunc(assets, func(f *asset.File) bool { return f.Key == key })
		switch {
		case known && extract == "false":
			files.paths[path.Base(key)] = true
		case !known, i < 0, properties.Has(extractProperty) && extract != "true":
			files.incomplete = true
		default:
			names, err := assets[i].Entries()
			files.incomplete = files.incomplete || err != nil
			for _, name := range names {
				files.paths[name] = true
			}
		}
	}
	return files
}
