// Completes /docs: puts the node's URL into the examples, and draws the routes of openapi.json by topic. All text is
// inserted as text, never as markup.
"use strict";

const byId = id => document.getElementById(id);

function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

const code = text => element("code", {}, text);
const link = (id, text) => element("a", { href: `#${id}` }, text);

/** The parts of a description, with the words between backticks as code. */
const prose = (text = "") => text.split("`").map((part, index) => (index % 2 ? code(part) : part));

/** Rows of a term and the parts of its explanation. */
function definitions(rows) {
  const entries = rows.flatMap(([term, ...parts]) => [element("dt", {}, term), element("dd", {}, ...parts)]);
  return element("dl", {}, ...entries);
}

/**
 * The node's URL as the browser reached it, with a proxy's path prefix but without a password. Readers paste it into a
 * shell, so every character that is special there is percent-encoded.
 */
function nodeUrl() {
  const url = location.origin + location.pathname.replace(/\/[^/]*$/, "");
  return url.replace(/[^\w:/.%[\]-]/g, character => `%${character.charCodeAt(0).toString(16)}`);
}

/** The media type of a request or response, and a link to its schema if that has a name. */
function format(message) {
  return Object.entries(message.content ?? {}).map(([media, { schema }]) => {
    const name = schema.$ref?.split("/").pop();
    return element("small", {}, media, " ", name ? link(`schema-${name}`, name) : "");
  });
}

function parameterRow(parameter) {
  const place = parameter.in + (parameter.required ? ", required" : "");
  return [code(parameter.name), ...prose(parameter.description), element("small", {}, place)];
}

function route(path, method, operation) {
  const { operationId, summary, parameters, requestBody, responses } = operation;
  const title = [element("span", { className: "method" }, method), code(path), element("span", {}, ...prose(summary))];
  const details = element("details", { id: operationId }, element("summary", {}, ...title));
  const section = (heading, ...content) => details.append(element("h4", {}, heading), ...content);
  if (parameters.length) section("Parameters", definitions(parameters.map(parameterRow)));
  if (requestBody) {
    section("Body", element("p", {}, ...prose(requestBody.description), ...format(requestBody)));
    // A body's schema has no name, so it is not among the schemas at the end of the page.
    const schema = requestBody.content["application/json"]?.schema;
    if (schema) details.append(element("pre", {}, JSON.stringify(schema, null, 2)));
  }
  const responseRow = ([status, response]) => [code(status), ...prose(response.description), ...format(response)];
  section("Responses", definitions(Object.entries(responses).map(responseRow)));
  return details;
}

function drawTopic(tag, paths) {
  const id = `topic-${tag.name.toLowerCase().replaceAll(" ", "-")}`;
  const topic = element("section", { id }, element("h3", {}, tag.name), element("p", {}, ...prose(tag.description)));
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      if (operation.tags.includes(tag.name)) topic.append(route(path, method, operation));
    }
  }
  byId("routes").append(topic);
  byId("topic-links").append(element("li", {}, link(id, tag.name)));
}

function drawSchema(name, schema) {
  const source = element("pre", {}, JSON.stringify(schema, null, 2));
  byId("schemas").append(element("details", { id: `schema-${name}` }, element("summary", {}, name), source));
}

/** Opens the route or schema that the URL's fragment names. */
function revealTarget() {
  const target = byId(location.hash.slice(1));
  if (target instanceof HTMLDetailsElement) target.open = true;
  target?.scrollIntoView();
}

async function drawReference() {
  const response = await fetch(`${nodeUrl()}/openapi.json`);
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  const api = await response.json();
  byId("version").textContent = `${api.info.title} ${api.info.version}`;
  byId("description").textContent = api.info.description;
  for (const tag of api.tags) drawTopic(tag, api.paths);
  for (const [name, schema] of Object.entries(api.components.schemas)) drawSchema(name, schema);
  revealTarget();
}

for (const example of document.querySelectorAll("[data-example]")) {
  example.textContent = example.textContent.replace("NODE", nodeUrl);
}
for (const heading of document.querySelectorAll("#first-requests h3")) {
  byId("request-links").append(element("li", {}, link(heading.id, heading.textContent)));
}
addEventListener("hashchange", revealTarget);
drawReference().catch(error => {
  byId("description").textContent = `Cannot load openapi.json: ${error.message}`;
});
