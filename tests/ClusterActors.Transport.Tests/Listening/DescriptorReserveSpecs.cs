using System.Net.Sockets;
using System.Runtime.InteropServices;
using ClusterActors.Transport.Listening;

namespace ClusterActors.Transport.Tests.Listening;

[Collection(nameof(AloneCollection))]
public sealed partial class DescriptorReserveSpecs
{
    private const int SetNoNewPrivileges = 38;
    private const int SetSeccomp = 22;
    private const int FilterMode = 2;

    [SkippableFact]
    public async Task A_sandbox_that_forbids_IPv4_sockets_is_no_shortage_of_descriptors()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture == Architecture.X64, "needs seccomp on x64");
        Assert.False(DescriptorReserve.IsNext());

        // The filter applies only to this thread, which ends with the task.
        var isShort = await Task.Factory.StartNew(
            () =>
            {
                Skip.IfNot(TryForbidIPv4(), "needs seccomp");
                Assert.Throws<SocketException>(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                return DescriptorReserve.IsNext();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        Assert.False(isShort);
    }

    /// <summary>Lets <c>socket(AF_INET)</c> fail with <c>EAFNOSUPPORT</c>, as systemd's <c>RestrictAddressFamilies</c> does.</summary>
    private static unsafe bool TryForbidIPv4()
    {
        // Each instruction of classic BPF has, from the left: its operand, the jump if false, the jump if true, and its code.
        ulong[] filter =
        [
            0x00000000_00_00_0020, // load the number of the system call
            0x00000029_03_00_0015, // unless it is socket, allow it
            0x00000010_00_00_0020, // load its first argument
            0x00000002_01_00_0015, // unless it is AF_INET, allow it
            0x00050061_00_00_0006, // fail
            0x7fff0000_00_00_0006, // allow
        ];
        fixed (ulong* instructions = filter)
        {
            var program = stackalloc nint[] { filter.Length, (nint)instructions };
            return Control(SetNoNewPrivileges, 1, 0, 0, 0) == 0 && Control(SetSeccomp, FilterMode, (nint)program, 0, 0) == 0;
        }
    }

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Control(int option, nint second, nint third, nint fourth, nint fifth);
}
