// Draws each diagram twice, light and dark. The style sheet shows one, so paper always gets the light one.
"use strict";

const COLOURS = {
  light: { paper: "#ffffff", ink: "#182033", line: "#5b6780", box: "#e3effb", edge: "#0a66c2",
           group: "#f5f6f9", groupEdge: "#cbd2e0", note: "#fff4dc", noteEdge: "#d9a441" },
  dark: { paper: "#131a29", ink: "#e6eaf3", line: "#97a3bc", box: "#1c3557", edge: "#6cb8ff",
          group: "#1a2336", groupEdge: "#3a4867", note: "#3d3218", noteEdge: "#a8802f" },
};
const SMALLEST = 0.65;  // Text is not legible below this scale, so a wider diagram scrolls in its frame.

function settings(scheme) {
  const { paper, ink, line, box, edge, group, groupEdge, note, noteEdge } = COLOURS[scheme];
  const fontFamily = getComputedStyle(document.body).fontFamily;
  const narrow = matchMedia("(max-width: 40em)").matches;
  return {
    startOnLoad: false,
    suppressErrorRendering: true,
    theme: "base",
    fontFamily,
    themeVariables: {
      darkMode: scheme === "dark", fontFamily, background: paper, textColor: ink, titleColor: ink,
      primaryColor: box, primaryTextColor: ink, primaryBorderColor: edge, lineColor: line,
      clusterBkg: group, clusterBorder: groupEdge, edgeLabelBackground: paper, actorLineColor: groupEdge,
      noteBkgColor: note, noteBorderColor: noteEdge, noteTextColor: ink, sequenceNumberColor: paper,
    },
    flowchart: { nodeSpacing: narrow ? 14 : 30, wrappingWidth: narrow ? 110 : 200, rankSpacing: 40,
                 padding: 10, subGraphTitleMargin: { top: 4, bottom: 8 } },
    sequence: { wrap: narrow, width: narrow ? 104 : 150, actorMargin: narrow ? 10 : 30, height: 44,
                wrapPadding: 4, diagramMarginX: 4, mirrorActors: false },
  };
}

async function draw(frames) {
  for (const [number, frame] of frames.entries()) {
    try {
      for (const scheme in COLOURS) {
        mermaid.initialize(settings(scheme));
        const { svg } = await mermaid.render(`diagram-${number}-${scheme}`, frame.dataset.source);
        frame.insertAdjacentHTML("beforeend", svg);
        const picture = frame.lastElementChild;
        picture.classList.add(scheme);
        picture.style.minWidth = `${picture.viewBox.baseVal.width * SMALLEST}px`;
      }
    } catch (error) {
      frame.textContent = `${error.message}\n\n${frame.dataset.source}`;
      frame.classList.add("failed");
    }
  }
  // The diagrams have pushed down the heading that the address names.
  document.querySelector(":target")?.scrollIntoView();
}

// Mermaid has 3 MB, so only a page with a diagram loads it.
if (document.querySelector(".diagram")) {
  const script = document.createElement("script");
  script.src = new URL("mermaid.min.js", document.currentScript.src);
  script.onload = () => draw([...document.querySelectorAll(".diagram")]);
  document.head.append(script);
}
