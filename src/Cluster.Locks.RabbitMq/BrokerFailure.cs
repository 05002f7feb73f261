using System.Net.Sockets;
using System.Threading.Channels;
using RabbitMQ.Client.Exceptions;

namespace Cluster.Locks.RabbitMq;

/// <summary>Classifies failures of the broker and of the network connection to it.</summary>
internal static class BrokerFailure
{
    private const ushort AccessRefused = 403;
    private const ushort PreconditionFailed = 406;
    private const ushort NotAllowed = 530;

    public static bool Is(Exception failure) =>
        failure is RabbitMQClientException or IOException or SocketException or TimeoutException or ChannelClosedException
            or ObjectDisposedException;

    /// <summary>
    /// Whether a failure is permanent. "Not found" is not, because the broker also reports it for a queue whose node is down.
    /// </summary>
    public static bool IsPermanent(Exception failure) => failure switch
    {
        OperationInterruptedException { ShutdownReason.ReplyCode: AccessRefused or PreconditionFailed or NotAllowed } => true,
        BrokerUnreachableException { InnerException: AuthenticationFailureException or PossibleAuthenticationFailureException } => true,
        BrokerUnreachableException { InnerException: { } cause } => IsPermanent(cause),
        _ => false,
    };

    /// <summary>The queue exists, and was declared with other arguments.</summary>
    public static bool IsOfAnotherKind(OperationInterruptedException failure) => failure.ShutdownReason?.ReplyCode == PreconditionFailed;
}
