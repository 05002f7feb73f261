using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Cluster.Simulation.Engine;
using Cluster.Transactions.Protocol;

namespace Cluster.Simulation.Transactions.Registers;

/// <summary>
/// A simulated silo that applies the promise rules to operations on any register. The underlying registers are linearizable and never lose
/// data. Several homes may access the same register concurrently.
/// </summary>
internal sealed class HomeProcess(IPromiseWorld world, SimulatedNode node) : ISimulatedProcess
{
    private readonly PromisedRegister _rules = new(world.PromiseRules);

    private IPromiseWorld World => world;

    private SimulatedNode Node => node;

    public void Receive(SimulatedNode from, object message)
    {
        if (message is RegisterCallMessage call)
            new Operation(this, call, from).Begin();
    }

    /// <summary>One operation. It is retried after each promise that blocks it is settled.</summary>
    private sealed class Operation(HomeProcess home, RegisterCallMessage call, SimulatedNode from)
    {
        private IPromiseWorld World => home.World;

        public void Begin() => World.Store.Read(home.Node, call.Register, (held, eTag) =>
        {
            var current = RegisterTransactionWorld.Versioned(held, eTag);
            if (home.Change(current, call) is { } change)
            {
                World.Store.Write(
                    home.Node, call.Register, change.Value, eTag,
                    written => Answer(RegisterTransactionWorld.Versioned(change.Value, written), changed: true), Begin, Unknown);
            }
            else if (call.Kind is not (RegisterCallKind.Settle or RegisterCallKind.Decide or RegisterCallKind.Forget)
                && home._rules.IsBlocked(RegisterContent.Of(current), call.Kind == RegisterCallKind.Read, call.Promise))
            {
                new Settling(home, this, call, RegisterContent.Of(current)).Start();
            }
            else
            {
                Answer(current, changed: false);
            }
        }, Failed);

        private void Answer(Versioned result, bool changed)
        {
            if (call.Kind is RegisterCallKind.Decide)
            {
                Send(RegisterAnswer.Done, result.Version, null, DecisionRegisters.Find(result.Value, call.Promise!));
                return;
            }

            if (call.Kind is RegisterCallKind.Forget)
            {
                Send(RegisterAnswer.Done, result.Version, null, null);
                return;
            }

            var content = RegisterContent.Of(result);
            var isDone = changed || call.Kind is RegisterCallKind.Read or RegisterCallKind.Settle
                || (call.Kind == RegisterCallKind.Promise && content.Pending?.Promise == call.Promise);
            Send(isDone ? RegisterAnswer.Done : RegisterAnswer.Mismatch, content.Version, content.Stored, null);
        }

        private void Failed() => Send(RegisterAnswer.Failed, default, null, null);

        private void Unknown() => Send(RegisterAnswer.Unknown, default, null, null);

        public void Send(RegisterAnswer answer, Carstamp version, byte[]? value, bool? decision)
        {
            if (!World.CrashesAt(home.Node, $"answer to {call.Kind}"))
                World.World.Network.Send(home.Node, from, new RegisterAnswerMessage(call.Id, answer, version, value, decision));
        }
    }

    /// <summary>Runs the silo's loop in virtual time. Each simulated response resumes the loop inline, so runs are repeatable.</summary>
    private sealed class Settling(HomeProcess home, Operation blocked, RegisterCallMessage call, RegisterContent blocking)
        : PromiseSettling(blocking, home.World.PromiseRules)
    {
        private Task? _loop;
        private bool _isAnswered;

        protected override TimeSpan Now => home.Node.Clock.Now;

        private IPromiseWorld World => home.World;

        public void Start()
        {
            World.Count("promises met");
            _loop = RunAsync(call.Promise, call.Kind == RegisterCallKind.Read, World.MaxWait, TimeSpan.MaxValue);
            RetryIfSettled();
        }

        protected override Task<bool?> AskAsync(TimeSpan wait) => StepAsync<bool?>("Ask", done =>
        {
            World.Store.Read(
                home.Node, Promise.DecisionRegister, (table, _) => Found(DecisionRegisters.Find((byte[]?)table, Promise)),
                () => Found(null));

            void Found(bool? isCommitted) =>
                home.Node.After(TimeSpan.FromMilliseconds(isCommitted is null ? 2 : 0), () => done(isCommitted));
        });

        protected override Task<bool?> BreakAsync() => StepAsync<bool?>("Break", done =>
        {
            World.Count("promises broken by others");
            World.Decide(home.Node, Promise, isCommitted: false, done);
        });

        protected override Task<bool> SettleAsync(bool isCommitted) => StepAsync<bool>(isCommitted ? "Keep" : "Undo", done =>
            World.Store.Read(home.Node, call.Register, (held, eTag) =>
            {
                if (home._rules.Settle(RegisterTransactionWorld.Versioned(held, eTag), Promise, isCommitted) is { } change)
                    World.Store.Write(home.Node, call.Register, change.Value, eTag, _ => done(true), () => done(false), () => done(false));
                else
                    done(true);
            }, () => done(false)));

        protected override void Answer(RegisterContent content)
        {
            _isAnswered = true;
            blocked.Send(RegisterAnswer.Done, content.Version, content.Stored, null);
        }

        private Task<T> StepAsync<T>(string step, Action<Action<T>> start)
        {
            var response = new TaskCompletionSource<T>();
            if (!World.CrashesAt(home.Node, step))
            {
                start(result =>
                {
                    response.SetResult(result);
                    RetryIfSettled();
                });
            }

            return response.Task;
        }

        private void RetryIfSettled()
        {
            if (_loop is { IsCompleted: true } && !_isAnswered)
            {
                _loop.GetAwaiter().GetResult();
                if (!World.CrashesAt(home.Node, "Over"))
                    blocked.Begin();
            }
        }
    }

    private RegisterChange? Change(Versioned current, RegisterCallMessage call) => call.Kind switch
    {
        RegisterCallKind.Append =>
            _rules.Write(current, content => [.. content.Stored ?? RegisterTransactionWorld.EmptyList, .. call.Value!]),
        RegisterCallKind.CompareAndSet => PromisedRegister.CompareAndSet(current, content => content.Version == call.Expected, call.Value),
        RegisterCallKind.Promise =>
            _rules.Promise(current, call.Promise!, content => call.Expected is null || content.Version == call.Expected, call.Value),
        RegisterCallKind.Settle => _rules.Settle(current, call.Promise!, call.IsKept),
        RegisterCallKind.Decide => DecisionRegisters.Find(current.Value, call.Promise!) is null
            ? new RegisterChange(DecisionRegisters.With(current.Value, call.Promise!, call.IsKept))
            : null,
        RegisterCallKind.Forget =>
            DecisionRegisters.Without(current.Value, call.Promise!) is { } smaller ? new RegisterChange(smaller) : null,
        _ => null,
    };
}
