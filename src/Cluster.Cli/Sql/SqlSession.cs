using PrettyPrompt;
using PrettyPrompt.Consoles;

namespace Cluster.Cli.Sql;

/// <summary>Runs a sequence of queries from an interactive prompt or from piped input.</summary>
/// <param name="terminal">The source of the queries.</param>
/// <param name="run">Runs a query and writes its result.</param>
internal sealed class SqlSession(Terminal terminal, Func<string, CancellationToken, Task> run)
{
    private const string Leave = @"\q";

    /// <summary>Runs all piped queries. Stops at the first failure, because later queries may depend on it.</summary>
    public async Task RunInputAsync(CancellationToken cancellationToken)
    {
        var text = "";

        // The console's reader always blocks, and ignores cancellation.
        while (await Task.Run(terminal.Input.ReadLine, cancellationToken).WaitAsync(cancellationToken) is { } line
            && !(IsLeave(line) && SqlScript.IsBlank(text)))
        {
            text += line + "\n";
            if (line.Contains(';', StringComparison.Ordinal))
                text = await RunCompleteAsync(text, cancellationToken);
        }

        if (!SqlScript.IsBlank(text))
            await run(text, cancellationToken);
    }

    /// <summary>Prompts for queries until the user exits. Ctrl+C cancels the current query or input, but not the session.</summary>
    public async Task RunPromptAsync()
    {
        terminal.Error.WriteLine($"End each query with a semicolon; it can span several lines. Exit with {Leave} or Ctrl+D.");
        await using var prompt = new Prompt(
            SqlHistory.Prepare(terminal), new Keys(), terminal.PromptConsole, new PromptConfiguration(prompt: "sql> "));
        while (true)
        {
            var entered = await prompt.ReadLineAsync();
            if (!entered.IsSuccess)
                continue;

            if (IsLeave(entered.Text))
                return;

            try
            {
                await RunCompleteAsync(entered.Text, entered.CancellationToken);
            }
            catch (OperationCanceledException) when (entered.CancellationToken.IsCancellationRequested)
            {
                terminal.Error.WriteLine("Canceled.");
            }
            catch (Exception e) when (e is ClusterException or CommandFailedException)
            {
                terminal.Error.WriteLine($"error: {e.Message}");
            }
        }
    }

    private static bool IsLeave(string line) => line.Trim().TrimEnd(';') == Leave;

    /// <summary>Runs the queries that end with a semicolon, and returns the remaining text.</summary>
    private async Task<string> RunCompleteAsync(string text, CancellationToken cancellationToken)
    {
        while (SqlScript.EndOfFirst(text) is > 0 and var end)
        {
            var query = text[..(end - 1)].Trim();
            text = text[end..];
            if (!SqlScript.IsBlank(query))
                await run(query, cancellationToken);
        }

        return text;
    }

    /// <summary>The prompt's custom key bindings.</summary>
    private sealed class Keys : PromptCallbacks
    {
        private static readonly KeyPress NewLine = new(new ConsoleKeyInfo('\n', ConsoleKey.Enter, shift: true, alt: false, control: false));

        /// <summary>Enter begins a new line as long as the query has no semicolon.</summary>
        protected override Task<KeyPress> TransformKeyPressAsync(
            string text, int caret, KeyPress keyPress, CancellationToken cancellationToken) =>
                Task.FromResult(keyPress.ConsoleKeyInfo is { Key: ConsoleKey.Enter, Modifiers: 0 } && !IsLeave(text)
                    && !SqlScript.IsBlank(text) && SqlScript.EndOfFirst(text) < 0
                    ? NewLine
                    : keyPress);

        /// <summary>Ctrl+D exits if the input is empty.</summary>
        protected override IEnumerable<(KeyPressPattern Pattern, KeyPressCallbackAsync Callback)> GetKeyPressCallbacks() =>
            [
                (new KeyPressPattern(ConsoleModifiers.Control, ConsoleKey.D), (text, _, _) =>
                    Task.FromResult(text.Length == 0 ? new KeyPressCallbackResult(Leave, null) : null)),
            ];
    }
}
