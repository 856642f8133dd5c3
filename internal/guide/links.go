package guide

import (
	"regexp"
	"strings"
)

// A Link is a path from the repository's root, with an optional anchor.
type Link string

// The links of messages, reports, the help, the descriptions of inputs, and the init command.
const (
	EarlierAdoptions Link = "docs/earlier-upgrades.md#earlier-adoptions"
	ExampleWorkflows Link = "examples/workflows"

	PlanComments    Link = "docs/start/comments.md"
	BuildingTheApp  Link = "docs/start/comments.md#build-the-app"
	MovingDataStore Link = "docs/start/comments.md#renaming-or-moving-a-data-store"
	Previews        Link = "docs/start/previews.md"

	Reviewing      Link = "docs/guides/reviewing.md"
	ReviewedPlans  Link = "docs/guides/reviewing.md#deploy-only-the-reviewed-plan"
	PartialOutcome Link = "docs/guides/deploying.md#handle-exit-code-2"
	Destroying     Link = "docs/guides/deploying.md#destroying"
	AfterADeploy   Link = "docs/guides/deploying.md#upload-a-site-after-a-deploy"
	Environments   Link = "docs/guides/environments.md"
	Renaming       Link = "docs/guides/renaming.md"
	RenamedStacks  Link = "docs/guides/renaming.md#renamed-and-removed-stacks"
	ProtectingData Link = "docs/guides/data.md"
	Migrating      Link = "docs/guides/migrating.md"

	InputReference     Link = "docs/reference/inputs.md"
	Commands           Link = "docs/reference/inputs.md#commands"
	Providers          Link = "docs/reference/providers.md"
	RoutingAnnotations Link = "docs/reference/providers.md#routing-annotations"
	CloudControlLimits Link = "docs/reference/providers.md#changes-that-cloud-control-cannot-make"
	State              Link = "docs/reference/state.md"
)

const repository = "https://github.com/org/cdkd-action/"

var release = regexp.MustCompile(`^[0-9]+\.[0-9]+\.[0-9]+$`)

// URL returns the link's URL at the given release, or on main if version is not a release. It differs
// between releases, so it must not be part of anything that one release compares with another's.
func (l Link) URL(version string) string {
	revision := "main"
	// The version may include the program's name, as in "cdkd-action/1.2.3".
	number := version[strings.LastIndexByte(version, '/')+1:]
	if release.MatchString(number) {
		revision = "v" + number
	}
	// GitHub redirects the blob URL of a directory to its listing.
	return repository + "blob/" + revision + "/" + string(l)
}

var sectionURL = regexp.MustCompile(`^` + regexp.QuoteMeta(repository) + `blob/(?:main|v[0-9]+\.[0-9]+\.[0-9]+)/docs(?:/[a-z-]+)+\.md#([a-z-]+)$`)

// Section returns the anchor of a URL that leads to a section of the manual, or "" for any other text.
func Section(url string) string {
	if m := sectionURL.FindStringSubmatch(url); m != nil {
		return m[1]
	}
	return ""
}
