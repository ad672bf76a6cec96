"use strict";
(() => {
  const choose = (button) => {
    const trace = button.closest(".trace");
    const panel = trace.querySelector(".panel");
    const told = document.getElementById(button.dataset.step);
    for (const other of trace.querySelectorAll(".step")) {
      other.setAttribute("aria-pressed", String(other === button));
    }
    panel.replaceChildren(...[...told.childNodes].map((node) => node.cloneNode(true)));
    panel.hidden = false;
  };
  // The browser's own scrolling knows nothing of the lane headings, which cover the top rows.
  const reveal = (button) => {
    const diagram = button.closest(".diagram");
    const row = button.getBoundingClientRect();
    const top = diagram.getBoundingClientRect().top + diagram.querySelector(".heads").getBoundingClientRect().height;
    diagram.scrollTop -= Math.max(0, top - row.top);
  };
  const openAt = (button) => {
    const diagram = button.closest(".diagram");
    const row = button.getBoundingClientRect();
    // The diagram ends with the window, so that the verdict and the violation are visible together.
    const room = innerHeight - diagram.getBoundingClientRect().top - scrollY - 16;
    diagram.style.maxHeight = `${Math.max(room, row.height + 260)}px`;
    diagram.scrollTop += button.getBoundingClientRect().bottom + 12 - diagram.getBoundingClientRect().bottom;
    const wrong = diagram.querySelector(".wrong")?.getBoundingClientRect();
    if (wrong) diagram.scrollLeft += Math.max(0, wrong.right + 24 - diagram.getBoundingClientRect().right);
  };
  const move = (button, by) => {
    const all = [...button.closest(".trace").querySelectorAll(".step")];
    const next = all[all.indexOf(button) + by];
    if (next) {
      next.focus();
      reveal(next);
      choose(next);
    }
  };
  for (const trace of document.querySelectorAll(".trace")) {
    for (const button of trace.querySelectorAll(".step")) {
      button.addEventListener("click", (event) => {
        event.preventDefault();
        choose(button);
      });
      button.addEventListener("keydown", (event) => {
        const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
        if (by) {
          event.preventDefault();
          move(button, by);
        } else if (event.key === " ") {
          event.preventDefault();
          choose(button);
        }
      });
    }
    const first = [".violating", ".marked", ""].map((kind) => trace.querySelector(`.step${kind}`)).find(Boolean);
    if (first) {
      choose(first);
    }
    if (first?.matches(".violating")) {
      openAt(first);
    }
  }
  if (!location.hash) {
    document.querySelector(".trace:has(.verdict.violates) .step.violating")?.scrollIntoView({ block: "nearest" });
  }
})();
