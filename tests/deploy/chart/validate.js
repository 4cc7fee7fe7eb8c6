// validate.js FILE... - checks rendered manifests against the Kubernetes schemas.
// Exit status 1 if an object does not conform.
//
// The schemas check types and required fields, but accept a misspelled field name. Each object
// is therefore also type-checked by TypeScript, which rejects unknown fields.
import fs from "node:fs";
import path from "node:path";
import ts from "typescript";
import yaml from "js-yaml";

async function schemaOf({ apiVersion, kind }) {
  const Model = (await import(`kubernetes-models/${apiVersion}`))[kind];
  if (!Model) throw new Error(`${apiVersion} has no ${kind}`);
  return Model;
}

const HERE = path.dirname(new URL(import.meta.url).pathname);
let bad = 0;
let typed = "";

function complain(text) {
  bad += 1;
  process.stderr.write(`${text}\n`);
}

function typeCheck() {
  const file = path.join(HERE, "objects.ts");
  fs.writeFileSync(file, typed);
  const program = ts.createProgram([file], {
    noEmit: true, strict: true, skipLibCheck: true, module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler,
  });
  for (const found of ts.getPreEmitDiagnostics(program))
    complain(ts.flattenDiagnosticMessageText(found.messageText, "\n"));
}

for (const name of process.argv.slice(2)) {
  for (const object of yaml.loadAll(fs.readFileSync(name, "utf8")).filter(Boolean)) {
    try {
      const Model = await schemaOf(object);
      new Model(object).validate();
    } catch (error) {
      complain(`${name}: ${object.kind}: ${error.message}`);
    }
    const { apiVersion, kind } = object;
    typed += `export const n${typed.length}: import("kubernetes-models/${apiVersion}").I${kind} =
      ${JSON.stringify(object)};\n`;
  }
}
if (!typed) complain("there is no object to check");
typeCheck();
process.exit(bad ? 1 : 0);
