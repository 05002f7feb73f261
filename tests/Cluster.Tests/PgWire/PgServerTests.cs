using System.Net;
using Cluster.PgWire;
using Microsoft.Extensions.Time.Testing;
using static Cluster.Tests.PgWire.WireClient;

namespace Cluster.Tests.PgWire;

public sealed class PgServerTests
{
    private readonly FakeBackend _backend = new();
    private readonly FakeTimeProvider _time = new();
    private readonly PostgresOptions _options = new() { MaxConnections = 1 };
    private readonly PgServer _server;

    public PgServerTests() => _server = new PgServer(_options, _backend, null, _time);

    [Fact]
    public async Task Login_FromAnotherMachineWithoutTls_IsRefusedBeforeThePasswordIsAskedFor()
    {
        using var client = new WireClient(_server, IPAddress.None);

        Assert.Equal("(28000)", await client.AskAsync(Startup));
    }

    [Fact]
    public void Options_BeyondLoopback_NeedACertificate()
    {
        _options.Address = "0.0.0.0";
        Assert.Contains("CertificateFile", Assert.Single(_options.Problems()), StringComparison.Ordinal);
        _options.CertificateFile = "sql.pem";
        Assert.Empty(_options.Problems());
    }

    [Fact]
    public async Task Login_WithANewerProtocol_IsNegotiatedDown()
    {
        using var client = new WireClient(_server);

        var startup = Message(null, (3 << 16) + 2, "_pq_.x", "1", "user", "cluster", "");
        Assert.Equal("vRRKZ", await client.AskAsync(startup, Message('p', "secret")));
    }

    [Fact]
    public async Task Logins_ThatStall_AreLimited_AndTimeOut()
    {
        var stalled = Enumerable.Range(0, PgServer.MaxPendingLogins).Select(_ => new WireClient(_server)).ToList();
        using var refused = new WireClient(_server);
        Assert.Equal("(53300)", await refused.AskAsync());

        _time.Advance(_options.LoginTimeout);

        Assert.All(await Task.WhenAll(stalled.Select(client => client.AskAsync())), Assert.Empty);
        stalled.ForEach(client => client.Dispose());
        using var next = await LogInAsync(_server);
    }

    [Fact]
    public async Task Client_ThatLeaves_StopsItsQuery_AndFreesItsPlace()
    {
        var first = await LogInAsync(_server);
        first.Send(Message('Q', "wait"));
        var query = await _backend.Waiting.Task;
        using var second = new WireClient(_server);
        Assert.Equal("RR(53300)", await second.AskAsync(Startup, Message('p', "secret")));

        first.Dispose();
        await first.Served;

        Assert.True(query.IsCancellationRequested);
        using var third = await LogInAsync(_server);
    }

    [Theory]
    [InlineData("wait", "(57014)Z")]
    [InlineData("insert wait", "(40003)Z")]
    public async Task Cancel_NeedsTheKey_AndAffectsOnlyTheRunningStatement(string statement, string answer)
    {
        using var client = await LogInAsync(_server);
        var running = client.AskAsync(Message('Q', statement));
        var query = await _backend.Waiting.Task;

        await CancelAsync([.. client.CancelKey[..7], (byte)~client.CancelKey[7]]);
        Assert.False(query.IsCancellationRequested);
        await CancelAsync(client.CancelKey);
        Assert.Equal(answer, await running);
        await CancelAsync(client.CancelKey);
        Assert.Equal("TDDDCZ", await client.AskAsync(Message('Q', "select")));

        async Task CancelAsync(byte[] key)
        {
            using var other = new WireClient(_server);
            Assert.Empty(await other.AskAsync(Message(null, 80877102, key)));
        }
    }

    [Theory]
    [InlineData("select")]
    [InlineData("")]
    public async Task Statement_AfterTheTokenHasExpired_EndsTheConnection(string text)
    {
        using var client = await LogInAsync(_server);
        _backend.Password = "another";

        Assert.Equal("(28P01)", await client.AskAsync(Message('Q', text)));
    }

    [Theory]
    [InlineData(typeof(FormatException))]
    [InlineData(typeof(IOException))]
    [InlineData(typeof(TaskCanceledException))]
    public async Task Statement_ThatFailsUnexpectedly_IsReportedToClientAndHost(Type failure)
    {
        using var client = await LogInAsync(_server);
        _backend.Failure = (Exception)Activator.CreateInstance(failure)!;

        Assert.Equal("(XX000)", await client.AskAsync(Message('Q', "select")));
        Assert.Same(_backend.Failure, (await Assert.ThrowsAnyAsync<Exception>(() => client.Served)).GetBaseException());
    }

    [Fact]
    public async Task Memory_IsSharedByAllConnections_UntilResultsAreReadOrLeft()
    {
        var server = new PgServer(new PostgresOptions { MemoryBytes = 1 << 20 }, _backend, null, _time);
        _backend.FirstCell = new string('x', 300_000);
        var first = await LogInAsync(server);
        using var second = await LogInAsync(server);
        await first.AskAsync(Message('Q', "begin"));
        Assert.Equal("12DsZ", await first.AskAsync(Parse("", "select"), Bind("p", ""), Message('E', "p", 1), Sync));

        Assert.Equal("(54000)Z", await second.AskAsync(Message('Q', "select")));
        Assert.Equal("(54000)Z", await second.AskAsync(Parse("s", "select".PadRight(150_000)), Sync));
        Assert.Equal("DDCZ", await first.AskAsync(Message('E', "p", 0), Sync));
        Assert.Equal("TDDDCTDDDCZ", await second.AskAsync(Message('Q', "select; select")));

        Assert.Equal("2DsZ", await first.AskAsync(Bind("q", ""), Message('E', "q", 1), Sync));
        first.Dispose();
        await first.Served;
        Assert.Equal("TDDDCZ", await second.AskAsync(Message('Q', "select")));
    }

    [Fact]
    public async Task Portal_WithARowLimit_RunsOnce_AndEndsWithItsTransaction()
    {
        using var client = await LogInAsync(_server);
        await client.AskAsync(Message('Q', "begin"));

        Assert.Equal("12DDsZ", await client.AskAsync(Parse("", "select"), Bind("p", ""), Message('E', "p", 2), Sync));
        Assert.Equal("DCCZ", await client.AskAsync(Message('E', "p", 2), Message('E', "p", 2), Sync));
        await client.AskAsync(Message('Q', "commit"));
        Assert.Equal("(34000)Z", await client.AskAsync(Message('E', "p", 2), Parse("", "select"), Bind("", ""), Message('E', "", 0), Sync));
        Assert.Single(_backend.Received);
    }

    [Fact]
    public async Task PreparedStatement_WhoseColumnsChange_Fails()
    {
        using var client = await LogInAsync(_server);
        await client.AskAsync(Parse("s", "select"), Bind("", "s"), Message('D', 'P', ""), Sync);
        Assert.Equal("2DDDCZ", await client.AskAsync(Bind("", "s"), Message('E', "", 0), Sync));

        _backend.ColumnName = "other";

        Assert.Equal("2(0A000)Z", await client.AskAsync(Bind("", "s"), Message('E', "", 0), Sync));
    }

    [Fact]
    public async Task CopyData_AboveTheLimitOfMessages_IsLoaded_OrSkippedAfterAnError()
    {
        using var client = await LogInAsync(_server);
        var rows = Message('d', Enumerable.Repeat("1234567\n"u8.ToArray(), 600_000).SelectMany(row => row).ToArray());

        Assert.Equal("GCZ", await client.AskAsync(Message('Q', "copy t (x) from stdin"), rows, Message('c')));
        Assert.Equal("TDDDCZ", await client.AskAsync(rows, Message('c'), Message('Q', "select")));
    }

    [Fact]
    public async Task StatementsAndPortals_BeyondTheirLimits_AreRefused()
    {
        using var client = await LogInAsync(_server);
        var statements = Enumerable.Range(0, Prepared.MaxStatements + 1).Select(i => Parse($"{i}", "select"));
        var portals = Enumerable.Range(0, Prepared.MaxPortals + 1).Select(i => Bind($"{i}", "0"));

        Assert.Equal(new string('1', Prepared.MaxStatements) + "(54000)Z", await client.AskAsync([.. statements, Sync]));
        Assert.Equal(new string('2', Prepared.MaxPortals) + "(54000)Z", await client.AskAsync([.. portals, Sync]));
        Assert.Equal("31Z", await client.AskAsync(Message('C', 'S', "0"), Parse("next", "select"), Sync));
    }

    [Fact]
    public async Task Parameter_WithQuotes_StaysOutOfTheText()
    {
        using var client = await LogInAsync(_server);
        var bind = Message('B', "", "", (short)0, (short)1, 5, "1'; x"u8.ToArray(), (short)0);

        await client.AskAsync(Parse("", "select $1, '$2;', $$ $3 $$ /* $4 */ x"), bind, Message('E', "", 0), Sync);

        var sql = Assert.Single(_backend.Received);
        Assert.Equal(("select $p1, '$2;', $$ $3 $$ /* $4 */ x", "1'; x"), (sql.Text, sql.Values["p1"]));
    }
}
