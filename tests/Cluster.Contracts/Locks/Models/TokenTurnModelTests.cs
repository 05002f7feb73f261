using Cluster.Contracts.Interleaving;
using Cluster.Locks.RabbitMq;
using CsCheck;

namespace Cluster.Contracts.Locks;

/// <summary>
/// Simulates the broker lock protocol one message at a time. Clients are interleaved and killed, connections are closed, and the broker
/// restarts.
/// </summary>
public sealed class TokenTurnModelTests
{
    private const int Clients = 3;
    private const int Rounds = 3;

    [LongFact]
    public void TokenTurn_WithKillsCutsAndRestarts_ExcludesAndTokensRise() =>
        Schedule.Any.Sample(choices => Run(choices, new ModelBroker()), iter: Schedule.Times(300));

    [LongFact]
    public void TokenTurn_AtABrokerThatServesTheNextWithoutAWord_TokensRise() =>
        Schedule.Any.Sample(choices => Run(choices, new ModelBroker(), isDivided: true), iter: Schedule.Times(300));

    /// <summary>The checks must detect planted faults: a queue with several active consumers, and one that loses messages.</summary>
    [LongestFact]
    public void TokenTurn_AtABrokerThatServesSeveralAtOnce_FailsTheCheck() => Schedule.AssertFinds(
        "was given twice",
        choices => Run(choices, new ModelBroker { ServesAll = true }),
        choices => Run(choices, new ModelBroker()),
        near: 6);

    [Fact]
    public void TokenTurn_AtABrokerThatForgets_FailsTheCheck() => Schedule.AssertFinds(
        "had been given",
        choices => Run(choices, new ModelBroker { Forgets = true }),
        choices => Run(choices, new ModelBroker()));

    [Fact]
    public void TokenTurn_ReturnedToken_IsNotUsedAgain()
    {
        var turn = new TokenTurn(Guid.NewGuid());
        var probe = turn.Deliver(new TurnMessage(TurnMessageKind.Token, Guid.NewGuid(), 7), 1, false).Publish;
        Assert.Equal(TurnMessageKind.Probe, probe!.Value.Kind);
        Assert.Equal(TurnStep.None, turn.Deliver(new TurnMessage(TurnMessageKind.Token, Guid.NewGuid(), 8), 2, false));

        var token = turn.Deliver(probe.Value, 3, false).Publish;

        Assert.Equal((TurnMessageKind.Token, 9), (token!.Value.Kind, token.Value.Token));
        Assert.Equal(TurnStep.None, turn.Confirmed(token.Value));
        Assert.Equal(TurnState.Raising, turn.State);
        Assert.Equal([1ul, 2], turn.Deliver(token.Value, 4, false).Acknowledge!);
        Assert.Equal(TurnState.Held, turn.State);
    }

    /// <summary>The previous holder sent the token as it was disconnected. It was never used, but later holders see it.</summary>
    [Fact]
    public void Deliver_OfALateForeignToken_BeforeTheLockIsHeld_RaisesAboveIt()
    {
        var turn = new TokenTurn(Guid.NewGuid());
        turn.Deliver(turn.Deliver(turn.Knock, 1, false).Publish!.Value, 2, false);

        var token = turn.Deliver(new TurnMessage(TurnMessageKind.Token, Guid.NewGuid(), 1), 3, false).Publish;

        Assert.Equal(2, token!.Value.Token);
        turn.Deliver(token.Value, 4, false);
        Assert.Equal([1ul, 3], turn.Confirmed(token.Value).Acknowledge!);
    }

    /// <summary>
    /// The client's probe may have gone to a consumer that was active in the meantime. If the attempt then ended with the queue empty,
    /// nothing would wake the next consumer.
    /// </summary>
    [Fact]
    public void Deliver_BeforeTheLockIsHeld_AcknowledgesNothing()
    {
        var turn = new TokenTurn(Guid.NewGuid());
        var other = Guid.NewGuid();
        var probe = turn.Deliver(new TurnMessage(TurnMessageKind.Knock, other), 1, false).Publish!.Value;
        Assert.Equal(TurnStep.None, turn.Deliver(new TurnMessage(TurnMessageKind.Probe, other), 2, true));
        var token = turn.Deliver(probe, 3, false).Publish!.Value;
        Assert.Equal(TurnStep.None, turn.Deliver(new TurnMessage(TurnMessageKind.Knock, other), 4, true));
        Assert.Equal(TurnStep.None, turn.Confirmed(token));

        Assert.Equal([1ul, 2, 4], turn.Deliver(token, 5, false).Acknowledge!);
    }

    /// <summary>Another client has received the token, and may have used a higher one since.</summary>
    [Fact]
    public void Deliver_OfTheOwnTokenThatWasDeliveredBefore_LooksAgain()
    {
        var turn = new TokenTurn(Guid.NewGuid());
        var token = turn.Deliver(turn.Deliver(turn.Knock, 1, false).Publish!.Value, 2, false).Publish!.Value;
        turn.Confirmed(token);

        var probe = turn.Deliver(token, 3, isRedelivered: true).Publish!.Value;
        turn.Deliver(new TurnMessage(TurnMessageKind.Token, Guid.NewGuid(), 5), 4, true);

        Assert.Equal(
            (TurnMessageKind.Token, 6), turn.Deliver(probe, 5, false).Publish is { } raised ? (raised.Kind, raised.Token) : default);
    }

    [Fact]
    public void Refresh_OfAHeldToken_ReplacesItsMessage()
    {
        var turn = Held();

        var copy = turn.Refresh(canPublish: true).Publish;

        Assert.Equal((1, 1), (copy!.Value.Token, copy.Value.Copy));
        Assert.Equal([3ul], turn.Confirmed(copy.Value).Acknowledge!);
        Assert.Equal(TurnStep.None, turn.Deliver(copy.Value, 4, false));
        Assert.Equal(4ul, turn.Refresh(canPublish: false).Return);
        Assert.Equal(1, turn.Token);
    }

    [Fact]
    public void Ask_IsAnsweredByWhatComesBack_WithTheMomentOfTheQuestion()
    {
        var turn = Held();

        Assert.Equal(2ul, turn.Ask(100).Return);
        var second = turn.Ask(200).Publish;
        Assert.Equal(TurnMessageKind.Probe, second!.Value.Kind);

        Assert.Equal(100, turn.Deliver(second.Value with { Copy = 0 }, 4, false).AnswersAskOf);
        Assert.Equal(200, turn.Deliver(second.Value, 5, false).AnswersAskOf);
        Assert.Null(turn.Deliver(second.Value, 6, false).AnswersAskOf);
    }

    [Fact]
    public void Deliver_OfAForeignTokenThatIsNewer_OvertakesTheHolder()
    {
        var turn = Held();

        turn.Deliver(new TurnMessage(TurnMessageKind.Token, Guid.NewGuid(), 2), 4, false);

        Assert.Equal(TurnState.Overtaken, turn.State);
    }

    /// <summary>Returns an attempt that holds the lock. Its probe has delivery tag 2 and its token has tag 3.</summary>
    private static TokenTurn Held()
    {
        var turn = new TokenTurn(Guid.NewGuid());
        var token = turn.Deliver(turn.Deliver(turn.Knock, 1, false).Publish!.Value, 2, false).Publish!.Value;
        turn.Confirmed(token);
        turn.Deliver(token, 3, false);
        Assert.Equal(TurnState.Held, turn.State);
        return turn;
    }

    [Theory]
    [InlineData("")]
    [InlineData("Token 7")]
    [InlineData("Toke 0123456789abcdef0123456789abcdef 7 0")]
    [InlineData("Token 0123456789abcdef0123456789abcdef -7 0")]
    public void Read_OfAMessageThatIsNoneOfOurs_SaysWhatItShouldBe(string body) =>
        Assert.Contains(
            "KIND SENDER TOKEN COPY",
            Assert.Throws<FormatException>(() => TurnMessage.Read(System.Text.Encoding.ASCII.GetBytes(body))).Message,
            StringComparison.Ordinal);

    private static void Run((int Strand, int Fate, int Dice)[] choices, ModelBroker broker, bool isDivided = false)
    {
        var grants = new GrantsOfAModel();
        var held = new ModelConnection?[Clients];
        var owners = new Dictionary<ModelConnection, Strand>();
        var strands = new Strand[Clients];
        for (var i = 0; i < Clients; i++)
        {
            var client = i;
            strands[i] = new Strand(strand =>
            {
                var publishing = Connect(strand);
                for (var granted = 0; granted < Rounds;)
                {
                    var newest = grants.Newest;
                    var connection = Connect(strand);
                    if (publishing.IsCut)
                        publishing = Connect(strand);
                    var turn = new TokenTurn(Guid.NewGuid());
                    var work = new ModelClient(connection, publishing, turn, strand, broker.HasMessages, timeoutSteps: 100 * (client + 1));
                    if (work.Take())
                    {
                        grants.Add(turn.Token, newest);
                        granted++;
                        held[client] = connection;
                        work.Hold();
                        held[client] = null;
                    }

                    connection.Requests.Enqueue(new ModelRequest(Close: true));
                }
            });
        }

        var step = 0;
        Schedule.Run(
            choices,
            killsPerHundred: 2,
            fate =>
            {
                // The schedule also drives the network: it delivers requests, closes connections and restarts the broker.
                var isOver = step >= choices.Length;
                var dice = isOver ? step : choices[step].Dice;
                step++;
                var open = broker.Connections.Where(connection => !connection.IsCut).ToList();
                foreach (var connection in open.Where(connection => owners[connection].IsKilled && (isOver || fate > 95)))
                    broker.Cut(connection);
                if (fate is 90 or 91 && open.Count > 0)
                    broker.Cut(open[dice % open.Count]);
                if (fate == 92)
                    broker.Restart();
                if (fate is 93 or 94 && isDivided)
                    broker.ServeTheNext();
                for (var request = 0; request < dice % 4 + (isOver ? 1 : 0) && open.Count > 0; request++)
                    broker.Serve(open[(dice + request) % open.Count]);
                GrantsOfAModel.AtMostOne(held.Where((connection, i) =>
                    connection is { IsCut: false } && !strands[i].IsKilled && (!isDivided || broker.Serves(connection))).Count());
            },
            strands);

        ModelConnection Connect(Strand strand)
        {
            var connection = broker.Connect();
            owners.Add(connection, strand);
            return connection;
        }
    }
}
