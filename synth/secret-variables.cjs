// Decides which variables hold secrets, as engine/secret/variable.go does. Both are tested against
// engine/secret/testdata/variables.json.

const SECRET_WORDS = [
  'password', 'passwd', 'pwd', 'passphrase', 'passcode', 'secret', 'secretstring', 'secretbinary', 'token', 'credential', 'credentials',
  'userdata', 'apikey', 'accesskey', 'secretkey', 'secretaccesskey', 'privatekey', 'signingkey', 'encryptionkeyvalue', 'sharedkey',
  'connectionstring', 'authstring', 'presharedkey', 'secretstringtemplate', 'keymaterial', 'dsn', 'authorization',
];

// These end in a secret word, but hold a reference or a setting.
const NOT_SECRET = [
  'generatesecretstring', 'masterusersecret', 'nexttoken', 'clientrequesttoken', 'clienttoken', 'managemasteruserpassword', 'usepasswordtoken',
  'accesscontrolallowcredentials',
];

const ENVIRONMENT_WORDS = [
  'prod', 'production', 'prd', 'live', 'preprod', 'nonprod', 'staging', 'stage', 'stg', 'dev', 'development', 'test', 'testing', 'qa', 'uat',
  'sandbox', 'preview', 'demo',
];

// The shapes of engine/secret/shape.go. If a shape has a group, the credential is that part of the match.
const CREDENTIALS = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----/g,
  /\b(?:AKIA|ASIA)[0-9A-Z]{16}\b/g,
  /\bghs_[\w.-]{35,}[\w-]/g,
  /\bgh[pousr]_[0-9A-Za-z]{20,}/g,
  /\bgithub_pat_\w{20,}/g,
  /\bglpat-[\w-]{20,}/g,
  /\bnpm_[0-9A-Za-z]{30,}/g,
  /\bxox[abeoprs]-[0-9A-Za-z-]{10,}/g,
  /\bAIza[\w-]{35}/g,
  /\b[rs]k_(?:live|test)_[0-9A-Za-z]{10,}/g,
  /\bsk-[\w-]{20,}/g,
  /\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*/g,
  /\bbearer\s+([\w.~+/=-]{16,})/gi,
  /\bBasic ([0-9A-Za-z+/]+[0-9A-Z][0-9A-Za-z+/=]{9,})/g,
  /(?:hooks\.slack\.com\/[a-z]+\/|discord\.com\/api\/webhooks\/)([\w/-]{20,})/g,
  /--password +["']?([^\s"'$({\\-][^\s"'\\]*)/g,
  /(?:password|passwd|pwd|passphrase|secret|token|api[_-]?key|access[_-]?key)["']?\s*[=:]\s*("[^"]*"|'[^']*')/gi,
  /(?:password|passwd|pwd|passphrase|secret|token|api[_-]?key|access[_-]?key)["']?\s*(?:=\s*|:\s+)([^\s"',;&)}\]{([]{4,})/gi,
];

// A URL's user, password and host. The password may have an unescaped @ or /.
const URL_LOGIN = /[A-Za-z0-9]:\/\/([^/?#,\s:"[]*):([^\s"]+?)@([^\s@/?,"']*)(?:[\s/?,"']|$)/g;
// A port with what follows it, or the syntax of a placeholder.
const NOT_PASSWORD = /^(?:\d{2,5}|\$?\{[^}]*\}|\$\w+|%d|port)[/?,;']|^(?:\$[A-Z_]+|\$\(.*\)|[$#]?\{.*\}|<.*>|\[.*\]|%s|%\(\w+\)s|%[A-Z_]+%|__[A-Z_]+__|\*+)$/;
const SAMPLE_PASSWORD = /^(?:(?:my|your|db)?[_-]*pass(?:word)?_*|pwd?|secret|(?:change|replace)[_-]?me|postgres|example|dummy|placeholder|test|x+)$/i;
const LOOPBACK = /^(?:localhost|127\.0\.0\.1|\[::1\])(?::|$)/;

// A word that abbreviates "password" or joins it to another, as in DB_PASS and PGPASSWORD.
const SHORT_PASSWORD = /^(?:db|ssh)?pass$|.passw(?:or)?d$/;

const STAND_IN = /\{\{resolve:[^}]*\}\}|\$\{\w+\}|\barn:aws[^\s"',]*/g;

// The usual name of a secret, parameter or object, such as prod/shop/database.
const PLAIN_PATH = /^\/?[a-z]+\d?(?:[_.-][a-z]+\d?)*\/[a-z]+\d?(?:[/_.-][a-z]+\d?)*$/;

const wordsOf = (name) => name.split(/[^\p{L}\p{Nd}]+|(?<=\p{Ll})(?=\p{Lu})|(?=\p{Lu}\p{Ll})/u).filter(Boolean).map((word) => word.toLowerCase());

const isExempt = (name) => name === 'PWD' || name.startsWith('INPUT_') || wordsOf(name).some((word) => word === 'public' || word === 'publishable');

function withoutEnvironment(name) {
  const last = wordsOf(name).at(-1);
  if (!ENVIRONMENT_WORDS.includes(last) || !name.toLowerCase().endsWith(last)) return name;
  return name.slice(0, -last.length).replace(/[_.-]+$/, '');
}

const spelledOut = (name) => (SHORT_PASSWORD.test(wordsOf(name).at(-1) ?? '') ? `${name}_password` : name);

function isSecretVariableName(name) {
  if (isExempt(name)) return false;
  const stem = withoutEnvironment(name);
  const words = wordsOf(spelledOut(stem));
  const endings = words.map((_, index) => words.slice(index).join(''));
  const endsIn = (list) => endings.some((ending) => list.includes(ending));
  return /_KEY$/i.test(stem) || (endsIn(SECRET_WORDS) && !endsIn(NOT_SECRET));
}

function looksRandom(text) {
  const longest = text.split(/[-_]/).reduce((a, b) => (b.length > a.length ? b : a));
  const classChanges = [...longest.matchAll(/[A-Z]+|[a-z]+|\d+|[^A-Za-z\d]+/g)].length - 1;
  return longest.length >= 16 && 2 * classChanges >= longest.length && /\d/.test(longest);
}

function isPath(text) {
  const words = (text.match(/[A-Z]?[a-z]{2,}/g) ?? []).filter((word) => /[aeiouy]/i.test(word));
  const slashes = text.split('/').length - 1;
  return slashes > 0 && !text.includes('+') && 4 * (slashes + words.join('').length) >= 3 * text.length;
}

function isSecretAccessKey(text) {
  const isIdOrHash = /^[0-9A-Za-z]*[0-9A-F]{8}$|^[0-9a-f]+$|\/[0-9a-f]{16}$/.test(text);
  return /^[0-9A-Za-z/+]{40}$/.test(text) && !isIdOrHash && !isPath(text) && looksRandom(text);
}

function isDistinctive(text) {
  const length = Buffer.byteLength(text);
  return length >= 16 || (length >= 8 && /\d/.test(text));
}

function isCredential([match, part = match]) {
  const text = part.replace(/^["']+|["']+$/g, '');
  return match.startsWith('sk-') ? looksRandom(match) : isDistinctive(text) && !PLAIN_PATH.test(text);
}

function isLogin([, user, password, host]) {
  const isRepository = user.includes('.') && password.includes('/') && !looksRandom(password);
  const isImage = host.startsWith('sha256:');
  if (isRepository || isImage || NOT_PASSWORD.test(password)) return false;
  const isSample = password === user || SAMPLE_PASSWORD.test(password) || LOOPBACK.test(host);
  return !isSample || isDistinctive(password);
}

function hasCredential(value) {
  const text = value.replace(STAND_IN, '{}');
  const hasLogin = [...text.matchAll(URL_LOGIN)].some(isLogin);
  return hasLogin || isSecretAccessKey(text) || CREDENTIALS.some((shape) => [...text.matchAll(shape)].some(isCredential));
}

const isReference = (value) => value.startsWith('{{resolve:') && value.indexOf('}}') === value.length - 2;

function isSecretVariable(name, value) {
  if (isExempt(name) || value.startsWith('arn:') || isReference(value)) return false;
  const { length } = [...value];
  const isMixed = /\d/.test(value) && /\p{L}/u.test(value);
  const isLongEnough = length >= 16 || (length >= 8 && isMixed);
  const stem = withoutEnvironment(name);
  const isVague = spelledOut(stem) !== stem; // as nginx's PROXY_PASS is
  const namesResource = (stem !== name || isVague) && PLAIN_PATH.test(value);
  const isAddress = isVague && value.includes('://');
  const isSecretByName = isSecretVariableName(name) && isLongEnough && !namesResource && !isAddress;
  return isSecretByName || hasCredential(value);
}

module.exports = { hasCredential, isReference, isSecretVariable, isSecretVariableName };
