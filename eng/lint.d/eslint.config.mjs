// eng/lint copies this file next to the packages it imports, and runs ESLint from the repository's root.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["src/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["src/**"], languageOptions: { globals: globals.node } },
  // The files of these pages are joined into one script. Each names what it shares in /* global */ and /* exported */ comments.
  { files: ["src/Veche.Cli/**/Page/*.js"], languageOptions: { sourceType: "script" } },
];
