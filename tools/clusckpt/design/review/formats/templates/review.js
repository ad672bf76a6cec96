"use strict";
(() => {
  // Paper cannot be clicked, so everything is opened for printing.
  addEventListener("beforeprint", () => {
    for (const one of document.querySelectorAll("details:not([open])")) {
      one.classList.add("opened-for-print");
      one.open = true;
    }
  });
  addEventListener("afterprint", () => {
    for (const one of document.querySelectorAll(".opened-for-print")) {
      one.classList.remove("opened-for-print");
      one.open = false;
    }
  });

  // A browser breaks a long key inside a word, and a node's name at its hyphen. The hints against
  // both are added here, so that a search of the file still finds each name.
  for (const name of document.querySelectorAll("main bdi")) {
    const parts = name.textContent.split(/(\\|(?<!\S)\w{1,10}-\w{1,8}(?![\w\\-]))/);
    if (parts.length === 1) continue;
    name.replaceChildren(...parts.flatMap((part, index) => {
      if (index % 2 === 0) return [part];
      if (part === "\\") return [part, document.createElement("wbr")];
      return [Object.assign(document.createElement("span"), { className: "whole", textContent: part })];
    }));
  }

  const map = JSON.parse(document.getElementById("map-data").textContent);
  const section = document.getElementById("map");
  if (!section) return;
  document.documentElement.classList.add("running");
  for (const one of document.querySelectorAll(".scripted")) one.hidden = false;

  const article = (id) => document.getElementById(`finding-${id}`);
  const selected = section.querySelector(".selected");
  const filters = document.querySelector(".filters");
  let shown = map.shared, failure = null, chosen = null, resource = null;

  const link = (id) => {
    const one = document.createElement("a");
    one.href = `#finding-${id}`;
    one.textContent = "Show details";
    one.addEventListener("click", () => { article(id).open = true; });
    return one;
  };
  const showDetails = () => {
    // The only finding is right below the map, and needs no repeating.
    if (!chosen || (map.shared.length === 1 && resource === null)) return selected.replaceChildren();
    const about = map.resources[resource];
    const own = about ? shown.filter((one) => one.resources.includes(resource)).map((one) => one.id) : [chosen];
    const titles = own.map((id) => {
      const title = [...article(id).querySelector("summary").childNodes].map((node) => node.cloneNode(true));
      return [...title, link(id)];
    });
    const name = document.createElement("bdi");
    name.textContent = about ? `${about.name}, in ${about.group}, ${place(resource)}:` : "";
    selected.replaceChildren(...(about ? [name] : []), ...titles.flat());
  };
  const place = (at) => {
    const nodes = failure?.moves[at] ?? [map.resources[at].node];
    return nodes.length ? `on ${nodes.map((node) => map.nodes[node] ?? "an unknown node").join(" or ")}` : "offline";
  };
  const draw = () => {
    const drawn = drawing.show(shown, chosen, failure, resource);
    const left = shown.length - drawn;
    section.querySelector(".drawn").textContent = left > 0
      ? `Showing the selected finding only: all ${shown.length} would not be legible.` : "";
  };
  const choose = (id, clicked = null) => {
    chosen = id;
    resource = clicked;
    if (id) article(id).open = true;
    showDetails();
    draw();
  };
  const tellFailure = () => {
    const outcomeElement = section.querySelector(".outcome");
    if (!failure) return outcomeElement.replaceChildren();
    outcomeElement.textContent = failure.text;
  };
  const drawing = clusterMap(section.querySelector(".drawing"), map, choose);

  const step = (by) => {
    const at = shown.findIndex((one) => one.id === chosen);
    if (shown.length) choose(shown[(at + by + shown.length) % shown.length].id);
  };
  section.querySelector(".drawing").addEventListener("keydown", (event) => {
    const by = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key];
    if (by) {
      event.preventDefault();
      step(by);
    } else if (event.key === " " && chosen) {
      event.preventDefault();
      const { resources } = shown.find((one) => one.id === chosen);
      choose(chosen, resources[(resources.indexOf(resource) + 1) % resources.length]);
    } else if (event.key === "Enter" && chosen) {
      event.preventDefault();  // The key would go on to the summary, and close it.
      article(chosen).open = true;
      article(chosen).querySelector("summary").focus();
    }
  });
  for (const button of section.querySelectorAll("[data-by]")) {
    button.addEventListener("click", () => step(Number(button.dataset.by)));
  }
  for (const button of section.querySelectorAll("[data-zoom]")) {
    button.addEventListener("click", () => drawing.zoom(Number(button.dataset.zoom)));
  }
  for (const input of section.querySelectorAll("[name=failure]")) {
    input.addEventListener("change", () => {
      failure = input.value === "" ? null : map.failures[input.value];
      tellFailure();
      showDetails();
      draw();
    });
  }
  for (const one of document.querySelectorAll("#findings > .finding")) {
    one.addEventListener("toggle", () => {
      const id = one.id.replace("finding-", "");
      if (one.open && id !== chosen && !one.classList.contains("opened-for-print")) choose(id);
    });
  }

  const filter = () => {
    const wanted = new FormData(filters);
    const severities = wanted.getAll("severity"), node = wanted.get("node");
    const text = wanted.get("text").trim().toLowerCase().replace(/^(.*\\)?(hklm:?|hkey_local_machine)(\\|$)/, "");
    shown = map.shared.filter((one) => severities.includes(one.severity)
      && (node === "" || one.nodes.includes(Number(node)))
      && article(one.id).dataset.names.toLowerCase().includes(text));
    const visible = new Set(shown.map((one) => one.id));
    for (const one of map.shared) article(one.id).hidden = !visible.has(one.id);
    filters.querySelector("output").textContent = `${shown.length} of ${map.shared.length} findings`;
    if (!visible.has(chosen)) chosen = shown[0]?.id ?? null;
    resource = null;
    showDetails();
    draw();
  };
  for (const kind of ["input", "change"]) filters?.addEventListener(kind, filter);
  filters?.addEventListener("submit", (event) => event.preventDefault());

  new ResizeObserver(draw).observe(section.querySelector(".drawing"));
  const linked = () => map.shared.find((one) => location.hash === `#finding-${one.id}`);
  addEventListener("hashchange", () => linked() && choose(linked().id));
  choose((linked() ?? map.shared[0]).id);
})();
