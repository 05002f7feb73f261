using System.Text;
using System.Threading.Channels;
using Cluster.LocalHosting.Control;
using Cluster.Shared;
using Spectre.Console;

namespace Cluster.LocalHosting.Terminal;

/// <summary>
/// Writes the AppHost's messages and status changes in order. Statuses appear as lines, or in a live table at the bottom of the terminal. A
/// slow console never blocks the AppHost: beyond 10,000 queued lines, the oldest are dropped. A closed pipe or terminal is not an error.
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

    /// <param name="output">The destination.</param>
    /// <param name="table">Renders the current table to fit the terminal. If null, each change is written as a line.</param>
    public AppHostConsole(TextWriter output, Func<string>? table)
    {
        _output = output;
        _table = table;
        _writing = Task.Run(WriteAsync);
    }

    /// <summary>Uses the live table if the output is a terminal, unless plain output is requested.</summary>
    public static AppHostConsole Create(bool plain, Func<IReadOnlyList<ResourceStatus>> statuses)
    {
        var terminal = AnsiConsole.Profile;
        var isRedirected = Console.IsOutputRedirected || StandardOutput.IsFile;
        return plain || isRedirected || !terminal.Capabilities.Ansi
            ? new AppHostConsole(IsOutputOpen() ? Console.Out : TextWriter.Null, null)
            : new AppHostConsole(
                Console.Out, () => Render(statuses(), terminal.Width - 1, terminal.Height - 1, terminal.Capabilities.ColorSystem));
    }

    public void WriteLine(string line) => _events.Writer.TryWrite((line, null));

    /// <summary>Shows that a resource's status has changed.</summary>
    public void Show(ResourceStatus status) => _events.Writer.TryWrite((null, status));

    /// <summary>Flushes the queued output.</summary>
    public async ValueTask DisposeAsync()
    {
        _events.Writer.TryComplete();
        await _writing;
    }

    /// <summary>
    /// Renders the table in color within the given size, because lines that scroll off the top cannot be redrawn. The size can be zero
    /// while the terminal is being resized, or if it reports none.
    /// </summary>
    internal static string Render(IReadOnlyList<ResourceStatus> statuses, int width, int height, ColorSystem colours)
    {
        var table = new Table().Border(TableBorder.Rounded).BorderColor(Color.Grey);
        table.AddColumns("[grey]resource[/]", "[grey]state[/]", "[grey]address[/]", "[grey]source[/]", "[grey]restarts[/]");
        foreach (var status in statuses.MergeEmbedded())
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
        var max = Math.Max(5, height);
        return string.Join('\n', lines.Length <= max ? lines : [.. lines.Take(max - 1), "…"]) + '\n';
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
    /// If the process starts with standard output closed, the runtime soon reuses descriptor 1 for a file that must not be written to. Such
    /// a descriptor has the close-on-exec flag, which an inherited one cannot have.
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
                // A single write avoids flicker.
                var text = new StringBuilder(Erase(height));
                while (_events.Reader.TryRead(out var next))
                {
                    if ((next.Line ?? (_table is null ? LineFor(next.Status!) : null)) is { } line)
                        text.Append(line).Append('\n');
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
            // The output is closed. The AppHost continues without it.
            _events.Writer.TryComplete();
        }
    }

    private static string Erase(int lines) => lines == 0 ? "" : $"\u001b[{lines}A\r\u001b[J";

    /// <summary>Returns null if the line would repeat the resource's previous one.</summary>
    private string? LineFor(ResourceStatus status)
    {
        // During a first start, reasons change often and are of little use. Show them after a crash, and for an external server, for which
        // "starting" means unreachable.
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
