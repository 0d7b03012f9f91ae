import { assertEquals, assertStringIncludes } from "@std/assert";
import { comparisonSvg } from "./comparison.ts";

Deno.test("the chart that compares designs draws bars to scale, and none for a missing figure", () => {
  const design = (name: string, figures: object) => ({ name, summary: "", scope: "", ...figures });
  const designs = [design("Aurora", { late: 2 }), design("A&B", { late: 8 }), design("Mute", {})];
  const svg = comparisonSvg({ workload: "", designs, published: [] });
  const bars = svg.matchAll(/>([^<]+)<\/text><rect class="bar"[^>]* width="(\d+)".*?">([^<]+)/g);
  assertEquals([...bars].map((bar) => bar.slice(1)), [
    ["► Aurora", "18", "2"],
    ["A&amp;B", "72", "8"],
  ]);
  assertStringIncludes(svg, "seen late: Aurora 2; A&amp;B 8.");
});
