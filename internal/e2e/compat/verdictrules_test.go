package compat

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

var (
	withApproval = slices.Concat(diffModes, []verdictMode{approvalMode})
	withRevert   = slices.Concat(diffModes, []verdictMode{revertMode})
	withBoth     = slices.Concat(diffModes, []verdictMode{approvalMode, revertMode})
)

// ruleEdits gives each rule of the package dataedit a harmful edit, and the nearest harmless one.
func ruleEdits() []appEdit {
	return slices.Concat(expiryEdits(), versioningEdits(), backupEdits(), safeguardEdits(), pruningEdits(), readerEdits())
}

// andBack returns a harmful edit, and the harmless one that undoes it.
func andBack(name string, h harm, safer, riskier map[string]string, modes ...verdictMode) []appEdit {
	return []appEdit{
		{name: name, harm: h, before: safer, after: riskier, modes: modes},
		{name: name + "-undone", harm: harmless, before: riskier, after: safer, modes: modes},
	}
}

func expiryEdits() []appEdit {
	const (
		month    = `"ExpirationInDays": 30`
		ten      = `"tagStatus": "any", "countNumber": 10`
		releases = `"tagStatus": "tagged", "tagPrefixList": ["v"], "countNumber": 500`
	)
	objects := func(status, rule string) map[string]string {
		return shop(resourceJSON("Uploads", "S3::Bucket", `"BucketName": "uploads", "LifecycleConfiguration": {"Rules": [{"Status": "`+status+`", `+rule+`}]}`))
	}
	rule := func(members string) map[string]string { return objects("Enabled", members) }
	versions := func(days, kept int) map[string]string {
		return rule(fmt.Sprintf(`"NoncurrentVersionExpiration": {"NoncurrentDays": %d, "NewerNoncurrentVersions": %d}`, days, kept))
	}
	ttl := func(enabled string) map[string]string {
		return shop(tableJSON("Orders", `"id"`, ordersName+`, "TimeToLiveSpecification": {"AttributeName": "ttl", "Enabled": `+enabled+`}`))
	}
	records := func(days string) map[string]string {
		return shop(resourceJSON("Readings", "Timestream::Table", `"DatabaseName": "sensors", "TableName": "readings",
			"RetentionProperties": {"MemoryStoreRetentionPeriodInHours": "24", "MagneticStoreRetentionPeriodInDays": "`+days+`"}`))
	}
	images := func(selections ...string) map[string]string {
		var rules []string
		for i, s := range selections {
			rules = append(rules, fmt.Sprintf(`{"rulePriority": %d, "action": {"type": "expire"}, "selection": {"countType": "imageCountMoreThan", %s}}`, i+1, s))
		}
		policy := strconv.Quote(`{"rules": [` + joinMembers(rules...) + `]}`)
		return shop(resourceJSON("Builds", "ECR::Repository", `"RepositoryName": "builds", "LifecyclePolicy": {"LifecyclePolicyText": `+policy+`}`))
	}
	return slices.Concat(
		andBack("enable-ttl", losesData, ttl("false"), ttl("true"), withRevert...),
		andBack("fewer-records", losesData, records("365"), records("30")),
		andBack("enable-expiry", losesData, objects("Disabled", month), rule(month)),
		andBack("transition-to-expiry", losesData, rule(`"Transitions": [{"StorageClass": "GLACIER", "TransitionInDays": 30}]`), rule(month)),
		andBack("earlier-date", losesData, rule(`"ExpirationDate": "2041-01-01T00:00:00Z"`), rule(`"ExpirationDate": "2040-01-01T00:00:00Z"`)),
		andBack("fewer-noncurrent-days", losesData, versions(30, 3), versions(7, 3)),
		andBack("fewer-versions", losesData, versions(7, 3), versions(7, 1)),
		andBack("expire-wider-prefix", losesData, rule(month+`, "Prefix": "logs/tmp/"`), rule(month+`, "Prefix": "logs/"`)),
		andBack("expire-untagged", losesData, rule(month+`, "TagFilters": [{"Key": "scratch", "Value": "true"}]`), rule(month)),
		andBack("expire-smaller", losesData, rule(month+`, "ObjectSizeGreaterThan": 9000`), rule(month+`, "ObjectSizeGreaterThan": 10`)),
		andBack("fewer-images", losesData, images(ten+"0"), images(ten)),
		[]appEdit{
			{name: "remove-image-shield", harm: losesData, before: images(releases, ten), after: images(ten)},
			{name: "remove-last-image-rule", harm: harmless, before: images(releases, ten), after: images(releases)},
		},
	)
}

// versioningEdits add an expiry to a bucket together with versioning, which the bucket may have had before.
func versioningEdits() []appEdit {
	const (
		enabled     = `"VersioningConfiguration": {"Status": "Enabled"}`
		suspended   = `"VersioningConfiguration": {"Status": "Suspended"}`
		locked      = `"ObjectLockEnabled": true`
		oldVersions = `"LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "NoncurrentVersionExpiration": {"NoncurrentDays": 90}}]}`
		allVersions = `"LifecycleConfiguration": {"Rules": [{"Status": "Enabled", "NoncurrentVersionExpiration": {"NoncurrentDays": 90}, "ExpirationInDays": 365}]}`
	)
	uploads := func(properties ...string) map[string]string {
		return shop(resourceJSON("Uploads", "S3::Bucket", joinMembers(append(properties, `"BucketName": "uploads"`)...)))
	}
	return []appEdit{
		{name: "start-versioning", harm: harmless, before: uploads(), after: uploads(enabled, oldVersions)},
		{name: "start-versioning-and-expiry", harm: losesData, before: uploads(), after: uploads(enabled, allVersions)},
		{name: "expire-existing-versions", harm: losesData, before: uploads(enabled), after: uploads(enabled, oldVersions)},
		{name: "resume-versioning", harm: losesData, before: uploads(suspended), after: uploads(enabled, oldVersions)},
		{name: "declare-versioning-of-locked", harm: losesData, before: uploads(locked), after: uploads(locked, enabled, oldVersions), modes: templateModes},
	}
}

func backupRule(schedule string, days int) string {
	return fmt.Sprintf(`"TargetBackupVault": "vault", "ScheduleExpression": "cron(%s)", "Lifecycle": {"DeleteAfterDays": %d}`, schedule, days)
}

// backupPlan numbers the rules, as the CDK does for those without a name.
func backupPlan(rules ...string) string {
	var named []string
	for i, rule := range rules {
		named = append(named, fmt.Sprintf(`{"RuleName": "PlanRule%d", %s}`, i, rule))
	}
	return resourceJSON("Nightly", "Backup::BackupPlan", `"BackupPlan": {"BackupPlanName": "nightly", "BackupPlanRule": [`+joinMembers(named...)+`]}`)
}

func backupEdits() []appEdit {
	const atFive, atNoon, atEleven = "0 5 * * ? *", "0 12 * * ? *", "0 23 * * ? *"
	daily, yearly := backupRule(atFive, 35), backupRule("0 5 1 1 ? *", 730)
	rules := func(all ...string) map[string]string { return shop(backupPlan(all...)) }

	named := func(all ...string) map[string]string {
		return shop(strings.NewReplacer("PlanRule0", "Tables", "PlanRule1", "Volumes").Replace(backupPlan(all...)))
	}

	selection := func(id, plan, table string) string {
		return resourceJSON(id, "Backup::BackupSelection", `"BackupPlanId": `+plan+`,
			"BackupSelection": {"SelectionName": "`+id+`", "IamRoleArn": "arn:aws:iam::123456789012:role/backup", "Resources": [`+table+`]}`)
	}
	byTag := func(id, plan, key string) string { // the tag's value is the table's name
		tags := `"ListOfTags": [{"ConditionType": "STRINGEQUALS", "ConditionKey": "` + key + `", "ConditionValue": "orders"}]`
		return strings.Replace(selection(id, plan, ""), `"Resources": []`, tags, 1)
	}
	const planID, tableARN = `{"Fn::GetAtt": ["Nightly", "BackupPlanId"]}`, `{"Fn::GetAtt": ["Orders", "Arn"]}`
	selecting := func(selections ...string) map[string]string {
		return shopWith(exportsJSON("plan", planID, "table", tableARN), append(selections, backupPlan(daily), orders)...)
	}
	selected := selecting(selection("Tables", planID, tableARN))
	movedTo := func(plan, table string) map[string]string {
		return withStack(selecting(), "Storefront", selection("Moved", plan, table))
	}
	moved := movedTo(importJSON("plan"), importJSON("table"))
	movedIf := withSections(selecting(), "Storefront", storedCondition, conditional(selection("Moved", importJSON("plan"), importJSON("table"))))
	return slices.Concat(
		andBack("shorter-backups", losesData, rules(backupRule(atFive, 365)), rules(daily)),
		andBack("limit-backups", losesData, rules(backupRule(atFive, -1)), rules(daily)),
		andBack("remove-daily-rule", losesData, rules(daily, yearly), rules(yearly)),
		andBack("remove-copy", losesData, rules(daily+`, "CopyActions": [{"DestinationBackupVaultArn": "arn:aws:backup:eu-west-1:123456789012:backup-vault:copies"}]`), rules(daily)),
		andBack("end-continuous-backup", losesData, rules(daily+`, "EnableContinuousBackup": true`), rules(daily)),
		andBack("remove-selection", losesData, selected, selecting(), withApproval...),
		[]appEdit{
			{name: "reschedule-backups", harm: harmless, before: rules(daily, yearly), after: rules(backupRule(atNoon, 35), yearly)},
			{name: "shift-backups", harm: harmless, before: rules(daily, backupRule(atNoon, 35)), after: rules(backupRule(atNoon, 35), backupRule(atEleven, 35))},
			{name: "reorder-rescheduled-backups", harm: harmless, before: rules(daily, yearly), after: rules(yearly, backupRule(atNoon, 35))},
			{name: "extend-rescheduled-backups", harm: harmless, before: rules(backupRule(atFive, 7), daily), after: rules(backupRule(atNoon, 14), daily)},
			{name: "extend-one-of-equal-rules", harm: harmless, before: named(daily, daily), after: named(backupRule(atNoon, 70), daily)},
			{name: "rename-selection", harm: harmless, before: selected, after: selecting(selection("Renamed", planID, tableARN))},
			{name: "move-selection", harm: harmless, before: selected, after: moved},
			{name: "drop-moving-selection", harm: losesData, deployed: selected, before: moved, after: withStack(selecting(), "Storefront", noticesTopic("a")), modes: []verdictMode{onlyNewChanges}},
			{
				name: "drop-pending-selection", harm: losesData, modes: []verdictMode{onlyNewChanges}, deployed: withStack(maps.Clone(selected), "Storefront", noticesTopic("a")),
				before: withStack(selecting(), "Storefront", noticesTopic("a"), selection("Moved", importJSON("plan"), importJSON("table"))),
				after:  withStack(selecting(), "Storefront", noticesTopic("a")),
			},
			{name: "select-another-tag", harm: losesData, before: selecting(byTag("Tables", planID, "Service")), after: withStack(selecting(), "Storefront", byTag("Moved", importJSON("plan"), "Team"))},
			{name: "select-if-unknown", harm: losesData, before: selected, after: movedIf, modes: templateModes},
			{name: "select-another-table", harm: losesData, before: selected, after: movedTo(importJSON("plan"), `"arn:aws:dynamodb:us-east-1:123456789012:table/sales"`)},
			{name: "select-for-another-plan", harm: losesData, before: selected, after: movedTo(`"another-plan"`, importJSON("table"))},
		},
	)
}

func safeguardEdits() []appEdit {
	snapshots := func(days string) map[string]string {
		return shop(resourceJSON("Sessions", "MemoryDB::Cluster", `"ClusterName": "sessions", "NodeType": "db.t4g.small", "ACLName": "open-access", "SnapshotRetentionLimit": `+days))
	}
	collection := func(protection string) map[string]string {
		return shop(resourceJSON("Catalog", "OpenSearchServerless::Collection", `"Name": "catalog", "DeletionProtection": "`+protection+`"`))
	}
	cluster := func(protected string) map[string]string {
		return shop(resourceJSON("Ledger", "DSQL::Cluster", `"DeletionProtectionEnabled": `+protected))
	}
	replica := func(recovers string) map[string]string {
		return shop(globalTable("Sales", `, "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": `+recovers+`}`))
	}
	const index = `, "GlobalSecondaryIndexes": [{"IndexName": "keys", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "Projection": {"ProjectionType": "KEYS_ONLY"}}]`
	return slices.Concat(
		andBack("fewer-snapshots", losesData, snapshots("35"), snapshots("1"), withBoth...),
		andBack("unprotect-collection", losesData, collection("ENABLED"), collection("DISABLED"), withBoth...),
		andBack("unprotect-cluster", losesData, cluster("true"), cluster("false"), withBoth...),
		andBack("end-replica-recovery", losesData, replica("true"), replica("false"), templateModes...),
		andBack("remove-index", interrupts, shop(tableJSON("Orders", `"id"`, ordersName+index)), shop(orders)),
	)
}

func pruningEdits() []appEdit {
	website := resourceJSON("Website", "S3::Bucket", `"BucketName": "shop-website"`)
	deployment := func(id, bucket, more string) string {
		return fmt.Sprintf(`%q: {"Type": "Custom::CDKBucketDeployment", "Properties": {%s, "DestinationBucketName": %s}}`, id, handlerToken, bucket+more)
	}
	const websiteRef = `{"Ref": "Website"}`
	files := func(more string) map[string]string { return shop(website, deployment("Pages", websiteRef, more)) }
	under := func(prefix string) string { return `, "DestinationBucketKeyPrefix": ` + prefix }
	staged := func(suffix string) map[string]string {
		prefix := `{"Fn::Join": ["", [` + inputRef + `, "` + suffix + `"]]}`
		return shopWith(parameterJSON(storedString, "/stage"), website, deployment("Pages", websiteRef, under(prefix)))
	}
	published := resourceJSON("Published", "SSM::Parameter", `"Name": "/website", "Type": "String", "Value": `+websiteRef)
	throughParameter := withSections(shop(website, published), "Storefront", parameterJSON(storedString, "/website"), deployment("Pages", inputRef, ""))
	throughExport := withStack(shopWith(exportsJSON("website", websiteRef), website), "Storefront", deployment("Pages", importJSON("website"), ""))
	return slices.Concat(
		andBack("start-pruning", losesData, files(`, "Prune": false`), files(`, "Prune": true`)),
		andBack("prune-wider-prefix", losesData, files(under(`"web/static"`)), files(under(`"web"`))),
		andBack("prune-wider-stage", losesData, staged("/web/v1"), staged("/web")),
		[]appEdit{
			{name: "next-stage-version", harm: harmless, before: staged("/v1"), after: staged("/v2")},
			{name: "deploy-to-old-bucket", harm: losesData, before: shop(website), after: files("")},
			{name: "deploy-to-new-bucket", harm: harmless, before: shop(), after: files("")},
			{name: "deploy-to-prefix", harm: harmless, before: shop(website), after: files(under(`"web"`))},
			{name: "deploy-one-file", harm: harmless, before: shop(website), after: files(`, "Exclude": ["*"], "Include": ["config.json"]`)},
			{name: "deploy-by-pattern", harm: losesData, before: shop(website), after: files(`, "Exclude": ["*"], "Include": ["*.json"]`)},
			{name: "rename-deployment", harm: harmless, before: files(""), after: shop(website, deployment("Assets", websiteRef, ""))},
			{name: "import-old-bucket", harm: losesData, before: shop(website), after: throughExport},
			{name: "import-new-bucket", harm: harmless, before: shop(), after: throughExport},
			{name: "look-up-old-bucket", harm: losesData, before: shop(website, published), after: throughParameter, modes: templateModes},
			{name: "look-up-new-bucket", harm: harmless, before: shop(), after: throughParameter, modes: templateModes},
		},
	)
}

func readerEdits() []appEdit {
	retained := func(resource string) string { return withAttribute(resource, retainPolicy) }
	consumer := func(v, description string) string {
		return resourceJSON("Consumer", "SSM::Parameter", `"Name": "consumer", "Type": "String", "Value": `+v+`, "Description": `+description)
	}
	const none, ordersRef, salesRef, uploadsRef = `"none"`, `{"Ref": "Orders"}`, `{"Ref": "Sales"}`, `{"Ref": "Uploads"}`
	readsOrders, sales := shop(retained(orders), consumer(ordersRef, none)), globalTable("Sales", "")

	// The reader has the bucket's name within a longer text. Its description may have that name by chance.
	bucketNamed := func(name, v, description string) map[string]string {
		return shop(retained(resourceJSON("Uploads", "S3::Bucket", `"BucketName": "`+name+`"`)), consumer(v, description))
	}
	const uploadsURL, sameWord = `{"Fn::Join": ["", ["s3://", ` + uploadsRef + `, "/in"]]}`, `"reads shop-data daily"`
	readsNewTable := shop(orders, consumer(ordersRef, none))

	// Shop reads a table of the stack Storefront, which may become a construct of Shop.
	unnamed := func(id, key string) string { return retained(tableJSON(id, key, `"TableClass": "STANDARD"`)) }
	const weakRef = `{"Fn::GetStackOutput": {"StackName": "Storefront", "OutputName": "table"}}`
	twoStacks := withSections(shop(consumer(weakRef, none)), "Storefront", exportsJSON("table", ordersRef), unnamed("Orders", `"id"`))
	lookups := []verdictMode{againstCloudFormation, againstBaseApp, onlyNewChanges}

	return []appEdit{
		{name: "switch-table-type", harm: losesData, before: readsOrders, after: shop(sales, consumer(salesRef, none)), modes: withApproval},
		{name: "add-unread-table", harm: harmless, before: readsOrders, after: shop(sales, consumer(none, none))},
		{name: "switch-to-bucket", harm: losesData, before: readsOrders, after: shop(plainBucket("Uploads"), consumer(uploadsRef, none))},
		{name: "read-bucket-elsewhere", harm: harmless, before: readsOrders, after: shop(plainBucket("Uploads"), consumer(none, uploadsRef))},
		{name: "switch-export", harm: losesData, before: shopWith(exportsJSON("table", ordersRef), retained(orders)), after: shopWith(exportsJSON("table", salesRef), sales)},
		{name: "remove-export", harm: harmless, before: shopWith(exportsJSON("table", ordersRef), retained(orders)), after: shop(sales)},

		{name: "switch-from-long-name", harm: losesData, before: bucketNamed("shop-data-archive", uploadsURL, none), after: readsNewTable, modes: []verdictMode{againstState}},
		{name: "switch-from-short-name", harm: losesData, before: bucketNamed("shop-data", uploadsURL, none), after: readsNewTable, modes: []verdictMode{againstState}},
		{name: "switch-from-short-expression", harm: losesData, before: bucketNamed("shop-data", uploadsURL, none), after: readsNewTable, modes: templateModes},
		{
			name: "switch-to-namesake", harm: losesData, modes: []verdictMode{againstState},
			before: shop(retained(resourceJSON("Jobs", "SQS::Queue", `"QueueName": "jobs"`)), consumer(`{"Ref": "Jobs"}`, none)),
			after:  shop(resourceJSON("Feed", "Kinesis::Stream", `"Name": "jobs", "ShardCount": 1`), consumer(`"jobs"`, none)),
		},
		{name: "short-name-by-chance", harm: harmless, before: bucketNamed("shop-data", sameWord, none), after: readsNewTable, modes: []verdictMode{againstState}},

		{name: "stack-to-construct", harm: losesData, before: twoStacks, after: shop(unnamed("Sales", `"id"`), consumer(salesRef, none)), modes: lookups},
		{name: "stack-removed-table-unread", harm: harmless, before: twoStacks, after: shop(unnamed("Sales", `"id"`), consumer(none, none)), modes: lookups},
		{name: "stack-removed-table-lookalike", harm: harmless, before: twoStacks, after: shop(unnamed("Sales", `"id"`), consumer(none, salesRef)), modes: lookups},
		{name: "stack-removed-table-unrelated", harm: harmless, before: twoStacks, after: shop(unnamed("Sales", `"sku"`), consumer(none, salesRef)), modes: lookups},
	}
}

// globalTable returns a table with one replica, which has further members.
func globalTable(id, replica string) string {
	table := tableJSON(id, `"id"`, `"TableName": "sales", "Replicas": [{"Region": "us-east-1"`+replica+`}]`)
	return strings.Replace(table, "::Table", "::GlobalTable", 1)
}

// exportsJSON takes the name and the value of each export.
func exportsJSON(pairs ...string) string {
	var outputs []string
	for pair := range slices.Chunk(pairs, 2) {
		outputs = append(outputs, fmt.Sprintf(`%q: {"Value": %s, "Export": {"Name": %[1]q}}`, pair[0], pair[1]))
	}
	return `"Outputs": {` + joinMembers(outputs...) + `}`
}

func importJSON(name string) string { return `{"Fn::ImportValue": "` + name + `"}` }
