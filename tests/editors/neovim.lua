-- Runs a job of editor_case.py, and prints its results as JSON.
local job = vim.json.decode(vim.fn.readfile(vim.env.EDITOR_JOB)[1])
timeout_ms = job.timeout_ms

function eventually(condition, what)
  assert(vim.wait(timeout_ms, condition, 10), "timed out waiting for " .. what)
end

-- Without this record, a file that was never checked would look like one without errors.
local published = {}
local on_diagnostics = vim.lsp.handlers["textDocument/publishDiagnostics"]
vim.lsp.handlers["textDocument/publishDiagnostics"] = function(err, params, context)
  on_diagnostics(err, params, context)
  published[params.uri] = true
end

-- Waits for the next diagnostics of the current buffer, and returns them.
function next_diagnostics()
  local uri = vim.uri_from_bufnr(0)
  eventually(function() return published[uri] end, "the diagnostics of " .. uri)
  published[uri] = nil
  return vim.diagnostic.get(0)
end

function lines(buffer)
  return vim.api.nvim_buf_get_lines(buffer or 0, 0, -1, true)
end

-- Returns the highlight group of each character, line by line.
function highlights()
  local all = {}
  for row, line in ipairs(lines()) do
    all[row] = vim.tbl_map(function(column)
      local group = vim.fn.synID(row, column, true)
      return group ~= 0 and vim.api.nvim_get_hl(0, { id = group }).link or ""
    end, vim.str_utf_pos(line))
  end
  return all
end

local function run()
  local results = {}
  for index, path in ipairs(job.paths) do
    vim.cmd.edit(vim.fn.fnameescape(path))
    results[index] = assert(loadstring(job.lua))()
  end
  assert(vim.v.errmsg == "", vim.v.errmsg)
  io.stdout:write(vim.json.encode(results))
end

vim.schedule(function()
  local succeeded, failure = xpcall(run, debug.traceback)
  io.stderr:write(failure or "")
  vim.cmd(succeeded and "qall!" or "cquit")
end)
