using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Simulation.Sagas;

internal sealed record StepRequest(int Saga, int Step, SagaOperation Operation, long Attempt);

internal sealed record StepReply(StepRequest Request, StepAnswer Answer);

internal sealed record MessageRequest(string Key, int Saga, int Step);

/// <summary>A message between a parent saga and its child.</summary>
internal sealed record SagaRequest(MessageRequest Message, MessagePurpose Purpose, SagaState Outcome);

internal sealed record MessageReply(MessageRequest Request);
