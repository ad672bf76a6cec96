"use strict";
(() => {
  const order = new Intl.Collator("en", { numeric: true });
  const sort = (head) => {
    const table = head.closest("table");
    const column = [...head.parentElement.children].indexOf(head);
    const text = (row) => row.cells[column].textContent;
    const rows = [...table.tBodies[0].rows];
    const numbers = rows.every((row) => row.cells[column].classList.contains("number"));
    const first = numbers ? "descending" : "ascending";
    const second = numbers ? "ascending" : "descending";
    const chosen = head.getAttribute("aria-sort") === first ? second : first;
    const by = chosen === "ascending" ? 1 : -1;
    rows.sort((one, other) => by * order.compare(text(one), text(other)));
    table.tBodies[0].append(...rows);
    for (const other of head.parentElement.children) {
      other.removeAttribute("aria-sort");
    }
    head.setAttribute("aria-sort", chosen);
  };
  for (const button of document.querySelectorAll(".sortable th button")) {
    button.addEventListener("click", () => sort(button.closest("th")));
  }
  const unfold = (hash) => {
    const chosen = document.getElementById(hash.slice(1));
    if (chosen instanceof HTMLDetailsElement) {
      chosen.open = true;
    }
  };
  // A second click on a link does not change the address.
  for (const link of document.querySelectorAll("a[href^='#']")) {
    link.addEventListener("click", () => unfold(link.hash));
  }
  window.addEventListener("hashchange", () => unfold(location.hash));
  unfold(location.hash);
})();
