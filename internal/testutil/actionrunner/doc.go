// Package actionrunner runs a Docker container action as GitHub's runner does, for tests. It covers
// behavior that needs a real container: signal delivery, a killed docker client, and the files that
// a step writes.
//
// [Job] creates a job's directories. [Job.Start] runs a step with the runner's docker command line:
// the same flags in the same order, the same six mounts, variable values only in the client's
// environment, and no standard input. [Step.Cancel] sends the runner's signals to the docker client
// only: SIGINT, SIGTERM after 7.5 s, and SIGKILL after another 2.5 s. [Step.Wait] parses file
// commands and workflow commands with the runner's grammar and limits.
//
// It is as strict as the runner: a malformed file fails the step even after exit code 0, and an
// oversized summary is dropped. It omits features that the container cannot observe, such as
// downloading actions, expressions and other steps.
package actionrunner
