package compat

import "strings"

// deployedEdits depend on what CloudFormation has: an older template, a status or a parameter's value.
func deployedEdits() []appEdit {
	newOnly, whole := []verdictMode{onlyNewChanges}, []verdictMode{againstCloudFormation}
	both := []verdictMode{againstCloudFormation, onlyNewChanges}

	retained := func(resource string) map[string]string {
		return shop(withAttribute(resource, retainPolicy+`, "UpdateReplacePolicy": "Retain"`))
	}
	bucket := func(name, more string) map[string]string {
		return retained(resourceJSON("Uploads", "S3::Bucket", `"BucketName": "`+name+`"`+more))
	}
	const oneDay = `, "LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "ExpirationInDays": 1}]}`
	const versioned = `, "VersioningConfiguration": {"Status": "Enabled"}`
	logs := func(name, days string) map[string]string {
		return retained(resourceJSON("Audit", "Logs::LogGroup", `"LogGroupName": "`+name+`", "RetentionInDays": `+days))
	}
	role := func(name, action string) map[string]string {
		return shop(strings.Replace(roleJSON(`"123456789012"`, action), `"worker"`, `"`+name+`"`, 1))
	}
	storefront := func(resources ...string) map[string]string {
		return withStack(shop(), "Storefront", append(resources, noticesTopic("a"))...)
	}
	data, free := bucket("data", ""), bucket("free", "")

	// CloudFormation returns a question mark for each non-ASCII character, and a cron expression has its own.
	const cron = "cron(0 3 * * ? *)"
	scheduled := func(equals string, resources ...string) map[string]string {
		return shopWith(`"Description": "Shop — nightly", `+conditionJSON("String", cron, equals), resources...)
	}

	return []appEdit{
		{name: "keep-pending-expiry", harm: harmless, deployed: data, before: bucket("data", oneDay), after: bucket("data", oneDay), modes: newOnly},
		{name: "shorten-pending-retention", harm: losesData, deployed: logs("audit", "365"), before: logs("audit", "30"), after: logs("audit", "1"), modes: newOnly},
		{name: "undo-pending-deletion", harm: harmless, deployed: shop(orders), before: shop(), after: shop(orders), modes: newOnly},
		{name: "undo-pending-table", harm: harmless, deployed: shop(), before: shop(orders), after: shop(), modes: newOnly},
		{name: "add-table-beside-pending-deletion", harm: harmless, deployed: shop(orders), before: shop(), after: shop(tableJSON("Sales", `"sku"`, `"TableName": "sales"`)), modes: newOnly},

		{name: "undo-rename-keep-expiry", harm: losesData, deployed: data, before: bucket("scratch", oneDay), after: bucket("data", oneDay), modes: newOnly},
		{name: "undo-rename-keep-retention", harm: losesData, deployed: logs("audit", "365"), before: logs("scratch", "1"), after: logs("audit", "1"), modes: newOnly},
		{name: "undo-rename-keep-access", harm: opensAccess, deployed: role("worker", `"s3:GetObject"`), before: role("admin", `"s3:*"`), after: role("worker", `"s3:*"`), modes: newOnly},
		{name: "undo-rename-keep-versioning", harm: harmless, deployed: data, before: bucket("scratch", versioned), after: bucket("data", versioned), modes: newOnly},
		{name: "undo-expiry-keep-rename", harm: harmless, deployed: data, before: bucket("scratch", oneDay), after: bucket("scratch", ""), modes: newOnly},

		{name: "undeployed-stack-loses-table", harm: losesData, deployed: shop(), before: storefront(orders), after: storefront(), modes: newOnly},
		{name: "undeployed-stack-gains-table", harm: harmless, deployed: shop(), before: storefront(), after: storefront(orders), modes: newOnly},

		{name: "rename-after-rollback", harm: harmless, status: "ROLLBACK_COMPLETE", before: data, after: free, modes: both},
		{name: "rename-after-failed-rollback", harm: harmless, status: "ROLLBACK_FAILED", before: data, after: free, modes: newOnly},
		{name: "rename-before-first-deploy", harm: losesData, status: "REVIEW_IN_PROGRESS", before: data, after: free, modes: newOnly},
		{name: "rename-in-partial-stack", harm: losesData, status: "CREATE_FAILED", before: data, after: free, modes: both},
		{name: "rename-after-failed-update", harm: losesData, status: "UPDATE_ROLLBACK_COMPLETE", before: data, after: free, modes: newOnly},
		{name: "update-stuck-stack", harm: failsToDeploy, status: "UPDATE_ROLLBACK_FAILED", before: shop(), after: shop(orders), modes: whole},
		{name: "update-half-deleted-stack", harm: failsToDeploy, status: "DELETE_FAILED", before: shop(), after: shop(orders), modes: whole},
		{name: "update-busy-stack", harm: harmless, status: "UPDATE_IN_PROGRESS", before: shop(), after: shop(orders), modes: whole},

		{name: "remove-table-excluded-by-cron", harm: harmless, before: scheduled("never", conditional(orders)), after: scheduled("never"), modes: whole, neverNested: true},
		{name: "remove-table-included-by-cron", harm: losesData, before: scheduled(cron, conditional(orders)), after: scheduled(cron), modes: whole, neverNested: true},
	}
}
