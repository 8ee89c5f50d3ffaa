import { defineConfig } from "vite";

const server = "http://localhost:5000";

export default defineConfig({
  build: { outDir: "../wwwroot", emptyOutDir: true },
  server: { proxy: { "/login": server, "/rooms": { target: server, ws: true } } },
});
