using System.Net;
using System.Text;
using Cluster.PgWire;
using static Cluster.Tests.PgWire.WireClient;

namespace Cluster.Tests.PgWire;

/// <summary>Whatever a client sends, the server answers with whole messages or closes the connection. The seeds are fixed.</summary>
public sealed class MessageFuzzTests
{
    private static readonly string[] Starts =
    [
        "select", "select pg_class,", "with pg_type", "insert", "set", "show", "begin", "rollback", "release", "deallocate", "reset", "",
        "select 1", "select x from t order by", "select * from", "insert into t", "copy t to stdout", "copy (", "fetch", "close", "declare",
    ];

    private static readonly string[] Words = """
        $1 $1 $1::numeric $0 $99999999999 ' " $$ /* -- ; ( ) ( ) [ ] , . :: ~ !~* = to all local time zone like collate cast( as operator(
        any( regclass bytea '\x00' e'\ pg_catalog. information_schema. format_type( version() current_user statement_timeout 1 😀
        x c - / 1.5 1e9 null case when then end in not sum( round( over array[ interval union select from join using csv delimiter ''
        """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static readonly string[] Texts = ["1", "1.5", "-1.5e300", "{1,NULL,\"a\\\"\"}", "{ }", "{", "\\x0", " BC", ""];
    private static readonly int[] Edges = [0, 0, 1, 1, -1, 4, 23, 65_536, int.MaxValue, int.MinValue];

    [LongestFact]
    public async Task Session_WithDamagedMessages_AnswersOrCloses()
    {
        var answers = new StringBuilder();
        for (var seed = 0; seed < (LongestFactAttribute.WhySkipped is null ? 20_000 : 2000); seed++)
        {
            var random = new Random(seed);
            var startup = new Dictionary<string, string> { ["database"] = seed % 2 == 0 ? "cluster" : "postgresql" };
            var login = new Login("ada", "secret", IPAddress.Loopback, startup);
            var input = new MemoryStream([.. Conversation(random).SelectMany(message => Damage(message, random, oneIn: 10))]);
            var output = new MemoryStream();
            using var prepared = new Prepared(new MemoryBudget(1 << 30));
            var session = new Session(new FakeBackend(), login, prepared, new MessageWriter(output), TimeProvider.System);

            var failure = await Record.ExceptionAsync(() => session.RunAsync(input, 1 << 16, TestContext.Current.CancellationToken));

            Assert.True(failure is null or PgException or EndOfStreamException, $"Seed {seed}: {failure}");
            for (output.Position = 0; output.Position < output.Length;)
                answers.Append(await ReadAsync(output));
        }

        // The mutated messages must still reach every layer.
        Assert.All(
            ["DDs", "(08P01)", "(22021)", "(22P02)", "(22P03)", "(22003)", "(42601)", "(22P04)", "GC", "Hd"],
            answer => Assert.Contains(answer, answers.ToString(), StringComparison.Ordinal));
    }

    [LongFact]
    public async Task Login_WithDamagedMessages_EndsWithoutRunningAQuery()
    {
        var backend = new FakeBackend();
        var server = new PgServer(new PostgresOptions(), backend, null, TimeProvider.System);
        byte[][] messages = [Message(null, 80877103), Startup, Message('p', "guess"), Message('Q', "select")];
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var input = new RecordedClient([.. messages.SelectMany(message => Damage(message, random, oneIn: 3))]);
            await server.ServeAsync(input, IPAddress.Loopback, TestContext.Current.CancellationToken);
        }

        Assert.Empty(backend.Received);
    }

    private static byte[][] Conversation(Random random)
    {
        var format = (short)random.Next(2);
        var value = format == 0 ? Encoding.UTF8.GetBytes(Pick(Texts)) : Fields([.. random.GetItems(Edges, random.Next(8)).Cast<object>()]);
        return
        [
            Message('Q', Sql()), Message('P', "s", Sql(), (short)1, Pick([0, Pick(PgType.All).Oid])), Message('D', 'S', "s"),
            Message('B', "p", "s", (short)1, format, (short)1, value.Length, value, (short)1, format), Message('D', 'P', "p"),
            Message('E', "p", 2), Message('H'), Message('C', 'P', "p"), Sync,
            Message('Q', "declare c cursor with hold for select x, y from t; fetch 2 c"), Message('Q', Sql()),
            Message('Q', $"copy t (x) from stdin {Pick(["", "csv", "binary"])}"),
            Message('d', Pick([Encoding.UTF8.GetBytes(Sql()), [.. CopyCommand.Signature, .. Fields(0, 0, (short)1), .. value]])),
            Pick([Message('c'), Message('c'), Message('f', "no"), Sync]), Message('X'),
        ];

        T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

        string Sql() => $"{Pick(Starts)} {string.Join(Pick([" ", ""]), random.GetItems(Words, random.Next(7)))}";
    }

    private static byte[] Damage(byte[] message, Random random, int oneIn)
    {
        var at = random.Next(message.Length);
        return random.Next(5 * oneIn) switch
        {
            0 => message[..at],
            1 => [.. message[..at], (byte)random.Next(256), .. message[(at + 1)..]],
            2 => [.. message[..at], .. Fields(Edges[random.Next(Edges.Length)]), .. message.Skip(at + 4)],
            3 => Message((char)message[0], message[5..Math.Max(5, at)]),
            4 => [.. message, .. message],
            _ => message,
        };
    }

    /// <summary>Replays the given bytes and discards the responses.</summary>
    private sealed class RecordedClient(byte[] bytes) : MemoryStream(bytes)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;
    }
}
