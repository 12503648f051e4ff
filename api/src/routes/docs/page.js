"use strict";
const element = (name, text, className) => {
  const made = document.createElement(name);
  if (text !== undefined) made.textContent = text;
  if (className) made.className = className;
  return made;
};
const table = rows => {
  const made = element("table");
  for (const cells of rows) {
    const row = made.appendChild(element("tr"));
    cells.forEach((cell, at) => row.appendChild(element("td")).appendChild(element(at ? "span" : "code", cell)));
  }
  return made;
};
const shape = schema => schema === undefined ? "" : schema.$ref ? schema.$ref.split("/").pop() : schema.type ?? "";
const content = part => Object.entries(part.content ?? {}).map(([media, of]) => `${media} ${shape(of.schema)}`).join(", ");
const show = (path, method, operation) => {
  const details = element("details");
  const summary = details.appendChild(element("summary"));
  summary.append(element("span", method, "method"), element("code", path), element("span", ` ${operation.summary}`));
  if (operation.parameters.length) {
    details.append(element("h4", "Parameters"));
    details.append(table(operation.parameters.map(it => [it.name, it.in + (it.required ? ", required" : ""), it.description])));
  }
  if (operation.requestBody) {
    details.append(element("h4", "Body"));
    details.append(table([[content(operation.requestBody), operation.requestBody.description]]));
  }
  details.append(element("h4", "Responses"));
  details.append(table(Object.entries(operation.responses).map(([status, it]) => [status, it.description, content(it)])));
  return details;
};
fetch("openapi.json").then(answer => answer.json()).then(api => {
  document.getElementById("title").textContent = `${api.info.title} ${api.info.version}`;
  document.getElementById("description").textContent = api.info.description;
  for (const [path, item] of Object.entries(api.paths))
    for (const [method, operation] of Object.entries(item))
      document.getElementById("operations").append(show(path, method, operation));
  for (const [name, schema] of Object.entries(api.components.schemas)) {
    const details = element("details");
    details.append(element("summary", name), element("pre", JSON.stringify(schema, null, 2)));
    document.getElementById("schemas").append(details);
  }
}).catch(error => { document.getElementById("description").textContent = `openapi.json: ${error}`; });
