// `tools/lint javascript` names the files. ./dev copies this folder to build/eslint, and installs the packages there.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  // Tests also have functions that they send to a browser.
  { languageOptions: { globals: { ...globals.node, ...globals.browser } } },
  // The scripts of a page share one scope, so a name may come from another file.
  {
    files: ["**/*.js"],
    languageOptions: { sourceType: "script" },
    rules: { "no-undef": "off", "no-unused-vars": ["error", { vars: "local" }] },
  },
];
