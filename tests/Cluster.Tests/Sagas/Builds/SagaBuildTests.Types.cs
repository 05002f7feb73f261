using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Hosting;
using Cluster.Silo.Sagas.Protocol;
using Cluster.Tests.Shapes;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sagas.Builds;

/// <summary>Applies each type change to the state and signals of running sagas.</summary>
public sealed partial class SagaBuildTests
{
    /// <summary>The values that steps have read: states by saga ID, and payloads by saga kind.</summary>
    private readonly ConcurrentDictionary<string, object> _read = new();

    [LongestFact]
    public async Task StateAndSignals_OfAChangedType_AreCarriedOverByName_OrPauseTheSaga()
    {
        await DeployAsync(isNew: false, AddTableSagas);
        await ForEachChangeAsync(change => (Task)change.Run(this, nameof(StartTableSagasAsync))!);

        // Only the records are read here: the first start must describe the sagas without a caller.
        await DeployAsync(isNew: false, AddTableSagas);
        await ForEachChangeAsync(change => Eventually.GivesAsync(
            async () => (await Record(IdOf(change, "undescribed")).ReadAsync(cancellationToken: Token)).Value!,
            record => record.Steps[0].CanCompensate is not null));

        await DeployAsync(isNew: true, AddTableSagas);
        List<(string Id, object Value)> left = [];
        await ForEachChangeAsync(async change =>
        {
            await VerifyAsync(change.For(StoredAs.SagaState), IdOf(change, "state"));
            await VerifyAsync(change.For(StoredAs.SagaState), IdOf(change, "undescribed"));
            await VerifyAsync(change.For(StoredAs.Json), IdOf(change, "signal"));
            await Sagas.Get(IdOf(change, "sleeping")).GetStatusAsync(Token);
            left.Add((IdOf(change, "sleeping"), change.Old));
        });

        await DeployAsync(isNew: false, AddTableSagas);
        await Assert.AllAsync(left, async saga =>
        {
            Assert.Equal(SagaState.Completed, (await ContinueAsync(saga.Id)).State);
            Assert.Equal(TypeChange.TextOf(saga.Value), TypeChange.TextOf(_read[saga.Id]));
        });

        async Task VerifyAsync(TypeChange change, string id)
        {
            var status = await ContinueAsync(id);
            change.Verify(_read.GetValueOrDefault(id), status.Problem);
            if (!status.IsFinal)
                left.Add((id, change.Old));
        }
    }

    private static Task ForEachChangeAsync(Func<TypeChange, Task> act) =>
        Assert.AllAsync(TypeChanges.All.Keys, name => act(TypeChanges.Get(name)));

    private static string IdOf(TypeChange change, string use) => NameOf(change.Old.GetType(), change.NewType, use);

    private static string NameOf(Type old, Type changed, string use) => $"{use}-{StableHash.ComputeHash($"{old} {changed}")}";

    private void AddTableSagas(ISiloBuilder silo, bool isNew)
    {
        silo.Services.AddSingleton(_read);
        foreach (var change in TypeChanges.All.Values)
        {
            Type[] types = [change.Old.GetType(), change.NewType, isNew ? change.NewType : change.Old.GetType()];
            silo.Services.AddSingleton(new SagaRegistration(typeof(StateSaga<,,>).MakeGenericType(types)));
            silo.Services.AddSingleton(new SagaRegistration(typeof(SignalSaga<,,>).MakeGenericType(types)));
        }
    }

    private async Task StartTableSagasAsync<TOld, TNew>(TypeChange change)
        where TOld : class
    {
        var signaled = await Sagas.StartAsync(IdOf(change, "signal"), IdOf(change, "signal"), Initial, Token);
        await signaled.SignalAsync("value", change.Old, cancellationToken: Token);
        string[] uses = ["state", "sleeping", "undescribed"];
        await Task.WhenAll(uses.Select(use => Sagas.StartAsync(IdOf(change, "state"), IdOf(change, use), (TOld)change.Old, Token)));

        var register = Record(IdOf(change, "undescribed"));
        var record = (await register.ReadAsync(cancellationToken: Token)).Value!;
        var undescribed = record with
        {
            Data = record.Data[..TypedValue.LengthOf(record.Data)],
            Steps = [.. record.Steps.Select(step => step with { CanCompensate = null })],
        };
        await register.WriteAsync(undescribed, cancellationToken: Token);
    }

    private async Task<SagaStatus> ContinueAsync(string id)
    {
        await Sagas.Get(id).SignalAsync("gate", cancellationToken: Token);
        return await Eventually.GivesAsync(() => Sagas.Get(id).GetStatusAsync(Token), status => status.IsFinal || status.NeedsAttention);
    }

    private Register<SagaRecord> Record(string id) =>
        _silo!.Services.GetRequiredService<ClusterRegisters>().GetReserved<SagaRecord>(ReservedNames.Sagas + id);

    private sealed class StateSaga<TOld, TNew, TState>(ConcurrentDictionary<string, object> read) : Saga<TState>
        where TState : class
    {
        public override string Name => NameOf(typeof(TOld), typeof(TNew), "state");

        protected override void Define(SagaBuilder<TState> saga) => saga
            .WaitForSignal("gate", Timeout.InfiniteTimeSpan)
            .Step("read", (step, _) => Task.FromResult(read[step.SagaId] = step.State));
    }

    private sealed class SignalSaga<TOld, TNew, TPayload>(ConcurrentDictionary<string, object> read) : Saga<Invoice<int>>
    {
        public override string Name => NameOf(typeof(TOld), typeof(TNew), "signal");

        protected override void Define(SagaBuilder<Invoice<int>> saga) => saga
            .WaitForSignal("gate", Timeout.InfiniteTimeSpan)
            .WaitForSignal<TPayload>("value", Timeout.InfiniteTimeSpan, (state, payload) =>
            {
                read[Name] = payload!;
                return state;
            });
    }
}
