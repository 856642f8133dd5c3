// Package corpus tests the engine with cloud assemblies from other projects.
//
// Every assembly is planned. Those that the emulators support are also deployed and destroyed in a
// sandbox that validates requests strictly. The exceptions are listed with their reasons in
// lists_test.go; docs/contributing/corpus.md has the counts and the commands.
package corpus
