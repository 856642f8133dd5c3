// Fails if cdk.out has the value of a secret variable, or has a variable's dynamic reference where nothing would
// resolve it. It runs with the app's variables, and its arguments are the app's context flags.
const fs = require('node:fs');
const zlib = require('node:zlib');
const { printError } = require('./annotations.cjs');
const { hasCredential, isReference, isSecretVariable } = require('./secret-variables.cjs');

const CHUNK = 4 << 20;

// Matches text that ends inside a dynamic reference or an ARN. The CDK joins an ARN from pieces, so its string may begin
// after the partition or the account.
const OPEN_NAME = /(\{\{resolve:|\barn:aws|:\d{12}:|["}]:(secret:|parameter))[\w:/.-]*$/;
const MAX_OPEN_NAME = 512;

const inJSON = (text) => JSON.stringify(text).slice(1, -1);

// Inside a longer Base64 text, a value has one of three forms, without the characters at its edges.
function inBase64(text) {
  return [0, 1, 2].map((before) => {
    const bytes = Buffer.concat([Buffer.alloc(before), Buffer.from(text)]);
    return bytes.toString('base64').slice(Math.ceil((8 * before) / 6), Math.floor((8 * bytes.length) / 6));
  });
}

// A template can have JSON inside a string, as for a state machine's definition.
const spellings = (text) => [text, inJSON(text), inJSON(inJSON(text)), encodeURIComponent(text), ...inBase64(text)];

// An asset that is made from the whole repository includes the files that declare the variables.
const isDeclaration = (file) => /\/(cdkd-environments\.json|\.github\/workflows\/[^/]+)$/.test(file);
const isArchive = (file) => /\.(zip|jar|war)$/.test(file);
const isInArchive = (file) => file.split('/').slice(0, -1).some(isArchive);
// An archive mixes the app with its libraries, so only the usual files of settings count as the app's own.
const isSettings = (file) => /\/(\.env|application|appsettings|app\.|config\.)[^/]*$/.test(file);
const mayBeInPackage = (file) => /\/(node_modules|site-packages)\//.test(file) || (isInArchive(file) && !isSettings(file));
// The asset manifests have the arguments of Docker builds.
const isAsset = (file) => file.startsWith('cdk.out/asset.') || file.endsWith('.assets.json');

// CloudFormation does resolve references in a template that is an asset, such as that of a Service Catalog product.
function isTemplate(file) {
  if (!/\.(json|ya?ml|template)$/.test(file) || fs.statSync(file).size > CHUNK) return false;
  const text = fs.readFileSync(file, 'utf8');
  return /\bResources"?\s*:/.test(text) && /\bType"?\s*:\s*["']?\w+::/.test(text);
}

function secretSearch(label, name, value) {
  // Other people's code has placeholders such as password123 and your-api-key-here by chance.
  const isDistinctive = value.length >= 16 && /\d/.test(value) && !value.includes('EXAMPLE');
  return {
    secret: value,
    texts: spellings(value.trim().length >= 8 ? value.trim() : value),
    appliesTo: (file) => isDistinctive || !mayBeInPackage(file),
    counts: () => true,
    // A variable such as DB_SECRET often has the name of a secret.
    mayBeName: !hasCredential(value),
    message: (file) =>
      `The value of the ${label} is in ${file}. The assembly was not uploaded, because everyone who can read this repository could download it. ` +
      `Store the value in Secrets Manager and set ${name} to a reference such as {{resolve:secretsmanager:NAME}}, ` +
      `or read the secret at run time if an asset needs it. If the value is not a secret, add ${name} to this action's public-variables input.`,
  };
}

function referenceSearch(label, name, reference) {
  return {
    texts: [reference],
    appliesTo: (file) => isAsset(file) && !isInArchive(file),
    counts: (file) => !isTemplate(file),
    message: (file) =>
      `The ${label} is a dynamic reference, and the app copied it into ${file}. References are not resolved in assets, so the code would get the reference's text. ` +
      `Pass the value in a resource's property, such as a function's environment, or read it at run time. If the text is intended, add ${name} to this action's public-variables input.`,
  };
}

function encodedReferenceSearch(label, name, reference) {
  const inURL = encodeURIComponent(reference);
  return {
    texts: [...inBase64(reference), inURL, inURL.replaceAll('%2F', '/')],
    appliesTo: (file) => !isInArchive(file),
    counts: () => true,
    message: (file) =>
      `The ${label} is a dynamic reference, and the app encoded it in ${file}. An encoded reference is not resolved, so its text would be used as the secret. ` +
      `Store the encoded value in Secrets Manager and remove the encoding from the app, or read the secret at run time. If the text is intended, add ${name} to this action's public-variables input.`,
  };
}

// The CDK's stack traces have the workspace's path, and with it the repository's name.
const isInWorkspacePath = (value) => (process.env.GITHUB_WORKSPACE ?? '').includes(value);

function searches() {
  const exempt = (process.env.SYNTH_PUBLIC_VARIABLES ?? '').replace(/#.*/g, '').split(/[\s,"'[\]]+/);
  const context = process.argv.slice(2).filter((flag) => flag.includes('=')).map((flag) => flag.split(/=(.*)/s));
  const settings = [
    ...Object.entries(process.env).map(([name, value]) => [`variable ${name}`, name, value]),
    ...context.map(([key, value]) => [`context key ${key}`, key, value]),
  ];
  const all = [];
  for (const [label, name, value] of settings.filter(([, name]) => !exempt.includes(name))) {
    if (isSecretVariable(name, value) && !isInWorkspacePath(value)) all.push(secretSearch(label, name, value));
    if (isReference(value)) all.push(referenceSearch(label, name, value), encodedReferenceSearch(label, name, value));
  }
  return all.map((search) => ({ ...search, needles: [...new Set(search.texts)].map((text) => Buffer.from(text)) }));
}

// The archive stores a link as a link, so what it points to is not uploaded.
function* files(directory) {
  for (const entry of fs.readdirSync(directory, { withFileTypes: true })) {
    const file = `${directory}/${entry.name}`;
    if (entry.isDirectory()) yield* files(file);
    if (entry.isFile()) yield file;
  }
}

function isIn(bytes, search, from = 0) {
  const isName = (at) => search.mayBeName && OPEN_NAME.test(bytes.toString('latin1', Math.max(0, at - MAX_OPEN_NAME), at));
  return search.needles.some((needle) => {
    let at = bytes.indexOf(needle, from);
    while (at >= 0 && isName(at)) at = bytes.indexOf(needle, at + 1);
    return at >= 0;
  });
}

// matches returns the searches that a file meets. Each chunk repeats the end of the previous one, which has already
// searched the first MAX_OPEN_NAME bytes and knew what precedes them.
function matches(file, wanted, buffer) {
  const found = new Set();
  const descriptor = fs.openSync(file, 'r');
  for (let position = 0, length = buffer.length; length === buffer.length; position += CHUNK) {
    length = fs.readSync(descriptor, buffer, 0, buffer.length, position);
    const chunk = buffer.subarray(0, length);
    for (const search of wanted) {
      if (isIn(chunk, search, position === 0 ? 0 : MAX_OPEN_NAME)) found.add(search);
    }
  }
  fs.closeSync(descriptor);
  return [...found].filter((search) => search.counts(file));
}

// compressedFiles yields the path and content of each compressed file in a ZIP archive. Inflation ends by itself, so
// the local headers suffice. The archive's own bytes already show the files that are not compressed.
function* compressedFiles(archive, bytes) {
  const [signature, headerLength, deflate] = ['PK\x03\x04', 30, 8];
  for (let at = bytes.indexOf(signature); at >= 0 && at + headerLength < bytes.length; at = bytes.indexOf(signature, at + 1)) {
    if (bytes.readUInt16LE(at + 8) !== deflate) continue;
    const nameEnd = at + headerLength + bytes.readUInt16LE(at + 26);
    try {
      const content = zlib.inflateRawSync(bytes.subarray(nameEnd + bytes.readUInt16LE(at + 28)));
      yield [`${archive}/${bytes.toString('utf8', at + headerLength, nameEnd)}`, content];
    } catch {
      // Other data had the signature by chance.
    }
  }
}

function main() {
  const all = searches();
  if (all.length === 0) return;
  const buffer = Buffer.alloc(CHUNK + MAX_OPEN_NAME + Math.max(...all.flatMap(({ needles }) => needles.map(({ length }) => length))));
  const withoutSecrets = (text) => all.reduce((rest, { secret }) => (secret ? rest.replaceAll(secret, '***') : rest), text);
  const pending = new Set(all);
  const wantedIn = (file) => (isDeclaration(file) ? [] : [...pending].filter((search) => search.appliesTo(file)));
  const report = (search, file) => {
    pending.delete(search);
    printError(search.message(withoutSecrets(file)));
  };
  const searchArchive = (archive, bytes) => {
    for (const [member, content] of compressedFiles(archive, bytes)) {
      for (const search of wantedIn(member).filter((search) => isIn(content, search))) report(search, member);
      if (isArchive(member)) searchArchive(member, content);
    }
  };
  for (const file of files('cdk.out')) {
    const wanted = wantedIn(file);
    if (wanted.length === 0) continue;
    for (const search of matches(file, wanted, buffer)) report(search, file);
    if (isArchive(file) && wanted.some((search) => search.secret)) searchArchive(file, fs.readFileSync(file));
  }
}

main();
