using System.Text;
using System.Threading.Channels;
using Cluster.LocalHosting.Control;
using Spectre.Console;

namespace Cluster.LocalHosting.Terminal;

/// <summary>
/// What an AppHost shows of itself, in the order in which it happened: lines, and each change of a resource, as a line too, or in a table
/// that is kept up to date at the foot of the terminal. A console that is slow never holds up the AppHost: past ten thousand waiting lines
/// the oldest are dropped. One that is gone (a closed pipe, a closed terminal) is no failure.
/// </summary>
internal sealed class AppHostConsole : IAsyncDisposable
{
    private const int Capacity = 10_000;

    private readonly Channel<(string? Line, ResourceStatus? Status)> _events = Channel.CreateBounded<(string?, ResourceStatus?)>(
        new BoundedChannelOptions(Capacity) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });

    private readonly Dictionary<string, string> _shown = [];
    private readonly TextWriter _output;
    private readonly Func<string>? _table;
    private readonly Task _writing;

    /// <param name="output">Where it is shown.</param>
    /// <param name="table">The table as it is now, in lines that fit the terminal; null for a line for each change.</param>
    public AppHostConsole(TextWriter output, Func<string>? table)
    {
        _output = output;
        _table = table;
        _writing = Task.Run(WriteAsync);
    }

    /// <summary>The table where the output is a terminal, unless plain lines are asked for.</summary>
    public static AppHostConsole Create(bool plain, Func<IReadOnlyList<ResourceStatus>> statuses)
    {
        var terminal = AnsiConsole.Profile;
        return plain || Console.IsOutputRedirected || !terminal.Capabilities.Ansi
            ? new AppHostConsole(IsOutputOpen() ? Console.Out : TextWriter.Null, null)
            : new AppHostConsole(
                Console.Out, () => Render(statuses(), terminal.Width - 1, terminal.Height - 1, terminal.Capabilities.ColorSystem));
    }

    public void WriteLine(string line) => _events.Writer.TryWrite((line, null));

    /// <summary>Shows that a resource's status has changed.</summary>
    public void Show(ResourceStatus status) => _events.Writer.TryWrite((null, status));

    /// <summary>Writes what is still waiting.</summary>
    public async ValueTask DisposeAsync()
    {
        _events.Writer.TryComplete();
        await _writing;
    }

    /// <summary>
    /// The table with colours, no line wider than given, and all together not higher than the terminal: what scrolled off the top could not
    /// be painted over. A terminal that is being resized, or tells no size, gives zero.
    /// </summary>
    internal static string Render(IReadOnlyList<ResourceStatus> statuses, int width, int height, ColorSystem colours)
    {
        var table = new Table().Border(TableBorder.Rounded).BorderColor(Color.Grey);
        table.AddColumns("[grey]resource[/]", "[grey]state[/]", "[grey]address[/]", "[grey]source[/]", "[grey]restarts[/]");
        foreach (var status in statuses)
        {
            table.AddRow(
                Markup.Escape(status.Name),
                $"[{ColourOf(status.State)}]{WordFor(status.State)}[/] [grey]{Markup.Escape(status.Reason ?? "")}[/]",
                Markup.Escape(string.Join('\n', status.Endpoints)),
                $"[grey]{Markup.Escape(status.Source)}[/]",
                status.Restarts == 0 ? "" : status.Restarts.ToString());
        }

        var text = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.Yes,
            ColorSystem = (ColorSystemSupport)colours,
            Interactive = InteractionSupport.No,
            Out = new AnsiConsoleOutput(text),
        });
        console.Profile.Width = Math.Max(40, width);
        console.Write(table);
        var lines = text.ToString().TrimEnd('\n').Split('\n');
        var most = Math.Max(5, height);
        return string.Join('\n', lines.Length <= most ? lines : [.. lines.Take(most - 1), "…"]) + '\n';
    }

    private static string WordFor(ResourceState state) =>
        state == ResourceState.FailedToStart ? "failed to start" : state.ToString().ToLowerInvariant();

    private static string ColourOf(ResourceState state) => state switch
    {
        ResourceState.Running => "green",
        ResourceState.Unhealthy or ResourceState.FailedToStart => "red",
        ResourceState.Exited => "grey",
        _ => "yellow",
    };

    /// <summary>
    /// In a process that was started with its standard output closed, the number 1 is soon that of some file of the runtime's own, which
    /// must not be written to. Such a file is closed when another program is executed; a standard output that was handed over cannot be.
    /// </summary>
    private static bool IsOutputOpen()
    {
        const int closeOnExec = 0x80000;
        const string file = "/proc/self/fdinfo/1";
        return !OperatingSystem.IsLinux()
            || (File.Exists(file)
                && (Convert.ToInt32(File.ReadLines(file).First(line => line.StartsWith("flags:", StringComparison.Ordinal))[6..].Trim(), 8)
                    & closeOnExec) == 0);
    }

    private async Task WriteAsync()
    {
        try
        {
            var height = 0;
            while (await _events.Reader.WaitToReadAsync())
            {
                // All in one write, so that nothing flickers.
                var text = new StringBuilder(Erase(height));
                while (_events.Reader.TryRead(out var next))
                {
                    if ((next.Line ?? (_table is null ? LineFor(next.Status!) : null)) is { } line)
                    {
                        text.Append(line).Append('\n');
                    }
                }

                var table = _table?.Invoke() ?? "";
                height = table.Count(character => character == '\n');
                await _output.WriteAsync(text.Append(table));
                await _output.FlushAsync();
            }

            await _output.WriteAsync(Erase(height));
        }
        catch (IOException)
        {
            // Nobody looks any more; the AppHost goes on.
            _events.Writer.TryComplete();
        }
    }

    private static string Erase(int lines) => lines == 0 ? "" : $"\u001b[{lines}A\r\u001b[J";

    /// <summary>Null when it would say what the last line about the resource has said.</summary>
    private string? LineFor(ResourceStatus status)
    {
        // The reasons of a first start change often and say little; those of a start after a death matter, and those of a server that was
        // given: it is not starting, it cannot be reached.
        var isFirstStart = status is { State: ResourceState.Waiting, Restarts: 0, ExitCode: null }
            or { State: ResourceState.Starting, Restarts: 0, ExitCode: null, ProcessId: not null };
        var reason = status.Reason is null || isFirstStart ? "" : $" ({status.Reason})";
        var address = status.State == ResourceState.Running ? $" {string.Join(' ', status.Endpoints)}" : "";
        var line = $"{status.Name,-12} {WordFor(status.State),-16}{address}{reason}".TrimEnd();
        var last = _shown.GetValueOrDefault(status.Name);
        _shown[status.Name] = line;
        return line == last ? null : line;
    }
}
