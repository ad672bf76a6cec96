"use strict";
// The map: a box for each node with the resources that it owns, and what resources share beside it.
const clusterMap = (place, map, choose) => {
  const MAX_RESOURCES = 14;
  const MAX_HOSTS = 6;
  const UNKNOWN = "unknown owner";
  const NOWHERE = "no node left: offline";
  const MARGIN = 14;
  const LARGEST = 1.1;
  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const FONT = "system-ui, Segoe UI, Noto Sans, DejaVu Sans, sans-serif";
  const pen = document.createElement("canvas").getContext("2d");

  const names = [...map.nodes, ...map.resources.flatMap(({ name, group }) => [name, `in ${group}`]),
    ...map.shared.flatMap(({ label }) => label)];
  // A name up to the first letter in which it differs from the most similar one.
  const telling = (name) => {
    const letters = [...name];
    let length = 1;
    for (const other of names.filter((one) => one !== name)) {
      while (length < letters.length && other.startsWith(letters.slice(0, length).join(""))) length += 1;
    }
    return letters.slice(0, length).join("");
  };

  // Text in lines that fit a box: broken after a blank or backslash if there is one. The last line
  // is cut at its end, or in the middle if its end would hide what tells it from a similar name.
  const fitted = (text, width, most, font = "14px") => {
    pen.font = `${font} ${FONT}`;
    const fits = (part) => pen.measureText(part).width <= width - 16;
    const lines = [];
    let rest = text;
    while (!fits(rest)) {
      const letters = [...rest];
      const last = lines.length === most - 1;
      while (letters.length > 1 && !fits(letters.join("") + (last ? "…" : ""))) letters.pop();
      const begun = letters.join("");
      if (last) {
        const head = telling(text);
        const isHidden = head.length > text.length - rest.length + begun.length;
        const tail = isHidden ? [...head].slice(-5).join("") + (head === text ? "" : "…") : "";
        while (letters.length > 1 && !fits(`${letters.join("")}…${tail}`)) letters.pop();
        return [...lines, `${letters.join("")}…${tail}`].join("\n");
      }
      const end = Math.max(begun.lastIndexOf(" "), begun.lastIndexOf("\\")) + 1 || begun.length;
      lines.push(rest.slice(0, end));
      rest = rest.slice(end);
    }
    return [...lines, rest].join("\n");
  };

  const style = () => {
    const ink = colour("--ink"), quiet = colour("--quiet"), paper = colour("--paper");
    const bad = colour("--bad"), warn = colour("--warn"), accent = colour("--accent");
    const line = { now: bad, "one-failure": bad, "two-failures": warn, "owner-change": accent };
    return [
      { selector: "node", style: {
        shape: "round-rectangle", width: "data(width)", height: "data(height)", label: "data(label)",
        "text-wrap": "wrap", "line-height": 1.2, "text-valign": "center", "font-size": 14, "font-family": FONT,
        color: ink, "background-color": paper, "border-width": 1, "border-color": quiet } },
      { selector: ".host", style: {
        "background-color": colour("--lane"), "border-color": colour("--line"), padding: 12,
        "text-valign": "top", "text-margin-y": -5, "font-weight": "bold", "font-size": 15 } },
      { selector: ".host.down", style: {
        "border-style": "dashed", "border-width": 3, "border-color": bad, color: bad,
        "background-opacity": 0.35 } },
      ...Object.entries(line).map(([severity, stroke]) => ({ selector: `.${severity}`, style: {
        "line-color": stroke, "border-color": stroke } })),
      { selector: ".shared", style: { "border-width": 2, "font-weight": "bold", shape: "cut-rectangle" } },
      { selector: "edge", style: {
        "curve-style": "straight", "source-endpoint": "90deg", "target-endpoint": "270deg",
        width: 1.5, "line-style": "dashed" } },
      { selector: "edge.live", style: { width: 5, "line-style": "solid" } },
      { selector: ".shared.live", style: { "border-width": 5, "background-color": colour("--bad-paper") } },
      { selector: ".accepted", style: { "line-color": quiet, "border-color": quiet, color: quiet } },
      { selector: "node.chosen", style: { "outline-color": accent, "outline-width": 4, "outline-offset": 4 } },
    ];
  };

  const cy = cytoscape({
    container: place, style: style(), userZoomingEnabled: false, boxSelectionEnabled: false,
    autoungrabify: true, autounselectify: true, maxZoom: 2, minZoom: 0.1,
  });
  // A finger scrolls the page. So the library gets no touches, only the clicks that a tap causes.
  for (const kind of ["touchstart", "touchmove", "touchend", "pointerdown", "pointermove", "pointerup"]) {
    place.parentElement.addEventListener(kind, (event) => {
      if (event.pointerType !== "mouse" && place.contains(event.target)) event.stopPropagation();
    }, { capture: true, passive: true });
  }
  cy.on("tap", ".shared, edge", (event) => choose(event.target.data("finding")));
  // A resource with several findings selects the next one at each click.
  cy.on("tap", ".resource", (event) => {
    const lines = event.target.connectedEdges();
    const next = lines.toArray().findIndex((line) => line.hasClass("chosen")) + 1;
    choose(lines[next % lines.length].data("finding"), event.target.data("at"));
  });
  cy.on("mouseover", ".shared, .resource, edge", () => place.classList.add("pointing"));
  cy.on("mouseout", ".shared, .resource, edge", () => place.classList.remove("pointing"));
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => cy.style(style()));

  const sizes = () => {
    const narrow = place.clientWidth < 640;
    return { resource: narrow ? 150 : 220, shared: narrow ? 170 : 300, gap: narrow ? 60 : 160 };
  };
  const box = (id, label, width, height, classes, more = {}) =>
    ({ data: { id, label, width, height, ...more }, classes });

  // Where a resource is after a failure: its own node, one of several, or none that is known.
  const host = (at, failure) => {
    const moved = failure?.moves[at];
    if (!moved) return map.resources[at].node === null ? UNKNOWN : String(map.resources[at].node);
    return moved.length ? moved.join() : NOWHERE;
  };
  const hostBox = (id, failure) => {
    const name = id.split(",").map((node) => map.nodes[node] ?? id).join(" or ");
    const down = failure?.failed.includes(Number(id));
    const width = sizes().resource;
    const short = fitted(name, down ? width - 60 : width, 1, "bold 15px");
    const label = down ? `✖ ${short} fails` : short;
    return box(`host-${id}`, label, width, 46, down ? "host down" : "host");
  };
  const resourceBox = (at, failure) => {
    const { name, group } = map.resources[at];
    const width = sizes().resource;
    const label = name === group ? fitted(name, width, 2)
      : `${fitted(name, width, 1)}\n${fitted(`in ${group}`, width, 1)}`;
    return box(`resource-${at}`, label, width, 46, "resource", { at, parent: `host-${host(at, failure)}` });
  };
  // What resources share, and a line to each of them; those that can lose data as drawn are live.
  const sharedElements = (one, failure) => {
    const live = new Set(one.accepted ? [] : failure ? failure.live[one.id] : one.live);
    const classes = (isLive) => [one.severity, one.accepted && "accepted", isLive && "live"].filter(Boolean);
    const [first, ...others] = one.label;
    const label = [`${map.symbols[live.size ? "now" : one.severity]} ${first}`, ...others]
      .map((text) => fitted(text, sizes().shared, 3, "bold 14px")).join("\n");
    const height = Math.max(54, 24 + 17 * label.split("\n").length);
    const finding = one.id;
    return [
      box(`shared-${finding}`, label, sizes().shared, height, ["shared", ...classes(live.size)], { finding }),
      ...one.resources.map((at) => ({
        data: { source: `resource-${at}`, target: `shared-${finding}`, finding }, classes: classes(live.has(at)),
      })),
    ];
  };
  const elements = (findings, failure) => {
    const drawn = [...new Set(findings.flatMap((one) => one.resources))];
    const taken = new Set(drawn.map((at) => host(at, failure)));
    // A node without a resource is where one may come, if it is known where they are now.
    const free = taken.has(UNKNOWN) ? [] : findings.flatMap((one) => one.nodes.map(String));
    const every = new Set([...taken, ...free]);
    const hosts = [...(every.size > MAX_HOSTS ? taken : every)];
    hosts.sort((one, other) => parseInt(one, 10) - parseInt(other, 10) || one.localeCompare(other));
    return [
      ...hosts.map((id) => hostBox(id, failure)),
      ...drawn.map((at) => resourceBox(at, failure)),
      ...findings.flatMap((one) => sharedElements(one, failure)),
    ];
  };

  const arrange = () => {
    const { resource, shared, gap } = sizes();
    let y = 0;
    for (const one of cy.nodes(".host")) {
      const inside = one.children();
      if (inside.empty()) one.position({ x: 0, y });
      inside.forEach((child, at) => child.position({ x: 0, y: y + at * 58 }));
      y += Math.max(inside.length, 1) * 58 + 52;
    }
    const middle = (one) => {
      const beside = one.neighborhood("node").map((other) => other.position("y"));
      return beside.reduce((sum, at) => sum + at, 0) / beside.length;
    };
    let last = -Infinity;
    for (const one of cy.nodes(".shared").sort((a, b) => middle(a) - middle(b))) {
      const half = one.data("height") / 2;
      one.position({ x: (resource + shared) / 2 + gap, y: Math.max(middle(one), last + 20 + half) });
      last = one.position("y") + half;
    }
  };

  // As tall as the drawing at its natural size, if the window has room for it.
  const fit = () => {
    const all = cy.elements().boundingBox();
    const tall = all.h + 2 * MARGIN;
    place.style.minHeight = `${Math.max(180, Math.min(tall, Math.max(innerHeight * 0.65, tall * 0.75)))}px`;
    cy.resize();
    cy.fit(undefined, MARGIN);
    if (cy.zoom() > LARGEST) cy.zoom(LARGEST);
    cy.center();
    if (all.h * cy.zoom() < cy.height()) cy.pan({ x: cy.pan().x, y: MARGIN - all.y1 * cy.zoom() });
  };

  let fittedFor = "";
  return {
    // Draws all findings if they can be read together, else the chosen one; gives how many it drew.
    show(findings, chosen, failure, resource) {
      const resources = new Set(findings.flatMap((one) => one.resources));
      const together = resources.size <= MAX_RESOURCES;
      const shown = together ? findings : findings.filter((one) => one.id === chosen);
      cy.batch(() => {
        cy.elements().remove();
        cy.add(elements(shown, failure));
        arrange();
        if (findings.length > 1) cy.$(`[finding = "${chosen}"]`).addClass("chosen");
        cy.$id(`resource-${resource}`).addClass("chosen");
      });
      // The zoom stays while only the selection changes.
      const drawing = JSON.stringify([shown.map((one) => one.id), failure?.failed, place.clientWidth]);
      if (drawing === fittedFor) cy.resize();
      else fit();
      fittedFor = drawing;
      return shown.length;
    },
    zoom(by) {
      const middle = { x: cy.width() / 2, y: cy.height() / 2 };
      if (by) cy.zoom({ level: cy.zoom() * by, renderedPosition: middle });
      else fit();
    },
    cy,
  };
};
