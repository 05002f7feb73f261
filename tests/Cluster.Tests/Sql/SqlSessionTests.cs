using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Tests.Cli;
using Cluster.Tests.Hosting;

namespace Cluster.Tests.Sql;

/// <summary>Tests <c>cluster sql</c> without a query argument: interactively, and with piped input.</summary>
[Collection(nameof(SqlCluster))]
public sealed class SqlSessionTests(SqlCluster cluster) : IAsyncLifetime
{
    private const string Endless = "SELECT sum(hash(a.range + b.range)) FROM range(100000000) a, range(100000000) b;\n";

    private readonly TemporaryFolder _user = new();
    private FakeAppHost _appHost = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _appHost = await FakeAppHost.StartAsync();

    public ValueTask DisposeAsync()
    {
        _user.Dispose();
        return _appHost.DisposeAsync();
    }

    [Theory]
    [InlineData("SELECT 1 AS a; SELECT\n  ';' AS b;\n-- the last one\nSELECT 3 AS c", "a\n1\nb\n;\nc\n3\n")]
    [InlineData("SELECT 1 AS a;\n\\q\nSELECT 2 AS b;", "a\n1\n")]
    [InlineData("\n ;\n", "")]
    public async Task Input_ThatIsPipedIn_IsRunQueryByQuery(string input, string output)
    {
        var run = await RunAsync(input);

        Assert.Equal((ExitCode.Ok, output), (run.ExitCode, run.Output));
    }

    [Fact]
    public async Task Input_WithAFault_StopsThere()
    {
        var run = await RunAsync("SELECT 1 AS a;\nSELECT missing;\nSELECT 3 AS c;");

        Assert.Equal((ExitCode.Failed, "a\n1\n"), (run.ExitCode, run.Output));
        Assert.Contains("missing", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prompt_TakesSeveralLines_OutlivesFaultsAndCancelledQueries_AndKeepsItsHistory()
    {
        var console = new TypedConsole();
        var (running, output, error) = Start(console);
        console.Type("SELECT 41 + 1\nAS answer;\nSELECT missing;\n");
        await error.WaitForAsync("1 row in ");
        await error.WaitForAsync("error: Binder Error");

        console.Type(Endless);
        await SqlCluster.UntilAsync(() => cluster.Running > 0, Token);
        console.Interrupt();
        await error.WaitForAsync("Canceled.");
        await SqlCluster.UntilAsync(() => cluster.Running == 0, Token);

        // Ctrl+C discards the current input.
        console.Type("garbage");
        console.Press(ConsoleKey.C, '\x03', control: true);
        console.Press(ConsoleKey.D, '\x04', control: true);
        Assert.Equal(ExitCode.Ok, await running);
        Assert.Contains("42", output.ToString(), StringComparison.Ordinal);

        var history = Path.Combine(_user.Path, "cluster", "sql-history");
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(history));

        // The next session finds the query in the history by its prefix.
        console = new TypedConsole();
        (running, output, error) = Start(console);
        console.Type("SELECT 41");
        console.Press(ConsoleKey.UpArrow);
        console.Type("\n");
        await error.WaitForAsync("1 row in ");
        console.Type("\\q\n");
        Assert.Equal(ExitCode.Ok, await running);
        Assert.Contains("42", output.ToString(), StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Stream_IsCreatedReadAndDropped()
    {
        await using var silos = new EmbeddedCluster();
        await silos.StartSiloAsync("one", settings: new() { ["Cluster:Sql:Worker"] = QueryFiles.Worker });
        var client = await silos.StartClientAsync();
        var file = _user.Write("app.log", "a\nb\n");

        var created = await TypeAsync($"create stream lines as -- all; of them\n  select count(*) as n from follow('{file}');");
        Assert.StartsWith("Created the stream lines.", created.Error, StringComparison.Ordinal);
        await Eventually.GivesAsync(() => TypeAsync("FROM lines;"), run => run.Output == "n\n2\n");
        var last = await TypeAsync("SHOW STREAMS;\nDROP STREAM lines;");

        Assert.Contains("\nlines,running,2,", last.Output, StringComparison.Ordinal);
        Assert.Equal("Dropped the stream lines.", last.Error.Trim());

        Task<CliRun> TypeAsync(string input) => CliRun.RunAsync(
            _appHost.Folder, ["sql", "--csv"], (_, _, _) => Task.FromResult(new ClusterConnection(client)),
            cancellationToken: Token, input: input);
    }

    private Task<CliRun> RunAsync(string input) =>
        CliRun.RunAsync(_appHost.Folder, ["sql", "--csv"], ConnectAsync, cancellationToken: Token, input: input);

    private (Task<int> Running, StringWriter Output, LineWriter Error) Start(TypedConsole console)
    {
        var (output, error) = (new StringWriter(), new LineWriter());
        var commandLine = new CommandLine(new Terminal
        {
            Output = output,
            Error = error,
            IsInputInteractive = true,
            IsOutputInteractive = true,
            PromptConsole = console,
            UserFolder = _user.Path,
            WorkingDirectory = _appHost.Folder,
        })
        {
            ConnectAsync = ConnectAsync,
        };

        // The prompt blocks its thread while it waits for a key.
        return (Task.Run(() => commandLine.RunAsync(["sql"], Token), Token), output, error);
    }

    private Task<ClusterConnection> ConnectAsync(ClusterLocation location, TextWriter? log, CancellationToken cancellationToken) =>
        Task.FromResult(new ClusterConnection(cluster.Client));
}
