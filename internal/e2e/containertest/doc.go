// Package containertest tests the Action as GitHub runs it: the image that the Dockerfile builds,
// started by the runner's docker command line, cancelled by the runner's signals, against a sandbox
// on the host.
//
// There is nothing here but tests. They need a Docker engine and are skipped without one. Only the
// full test suite (.ci/full) runs the Dockerfile's build stage. Where no image can be pulled,
// .ci/base-images creates the Dockerfile's base images.
package containertest
