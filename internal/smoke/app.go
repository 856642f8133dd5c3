package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/org/cdkd-action/examples"
)

// writeApp copies the test apps' assemblies to s.dir, and puts this run's unique name into their
// stack names. That also makes generated resource names and export names unique, because they
// derive from the stack names.
func (s smokeTest) writeApp() error {
	return errors.Join(s.copyApp(examples.Shop, "shop"), s.copyApp(migrationApp, "migration"), s.copyApp(questionsApp, "questions"))
}

func (s smokeTest) copyApp(files fs.FS, root string) error {
	rename := strings.NewReplacer(
		"ShopStorage", s.name+"Storage",
		"ShopOrders", s.name+"Orders",
		"ShopMigration", s.migrationStack(),
		"ShopQuestions", s.questionsStack(),
		"/shop/", "/"+s.name+"/",
		"cdk-hnb659fds-assets-${AWS::AccountId}-${AWS::Region}", s.bucket(),
	)
	return fs.WalkDir(files, root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := filepath.Join(s.dir, rename.Replace(path))
		if d.IsDir() {
			return os.Mkdir(target, 0o755)
		}
		text, err := fs.ReadFile(files, path)
		if err != nil {
			return err
		}
		return os.WriteFile(target, []byte(rename.Replace(string(text))), 0o644)
	})
}
