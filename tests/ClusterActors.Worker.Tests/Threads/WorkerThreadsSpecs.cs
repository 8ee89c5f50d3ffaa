using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Tests.Threads;

public class WorkerThreadsSpecs
{
    private readonly WorkerThreads _threads = new();

    private List<WorkerThread> Publish(params int[] numbers)
    {
        var published = numbers.Select(number => new WorkerThread(number)).ToList();
        published.ForEach(_threads.Publish);
        return published;
    }

    private List<ThreadAffinity> Seat(int count)
    {
        var seats = new List<ThreadAffinity>();
        for (var i = 0; i < count; i++)
        {
            var seat = new ThreadAffinity(_threads);
            seat.Join();
            seats.Add(seat);
        }

        return seats;
    }

    private static void Settle(List<ThreadAffinity> seats)
    {
        for (var i = 0; i < seats.Count; i++)
        {
            var seat = seats[i];
            seat.Join();
            seats[i] = seat;
        }
    }

    [Fact]
    public void A_new_client_is_assigned_to_the_least_loaded_thread()
    {
        var numbers = Publish(0, 1, 2);
        var seats = Seat(6);
        Assert.Equal([0, 1, 2, 0, 1, 2], seats.Select(seat => seat.Thread!.Number));

        numbers[1].Leave();

        Assert.Equal(1, _threads.Join(null)!.Number);
        Assert.Equal(3, _threads.Count);
    }

    [Fact]
    public void A_client_keeps_its_thread_while_the_threads_are_the_same()
    {
        var numbers = Publish(0, 1);
        var seats = Seat(4);
        numbers[1].Leave();
        numbers[1].Leave();

        Settle(seats);

        Assert.Equal([0, 1, 0, 1], seats.Select(seat => seat.Thread!.Number));
        Assert.All(seats, seat => Assert.False(seat.IsStale));
    }

    [Fact]
    public void Existing_clients_are_rebalanced_onto_added_threads()
    {
        var numbers = Publish(0, 1);
        var seats = Seat(16);
        numbers.AddRange(Publish(2, 3));
        Assert.All(seats, seat => Assert.True(seat.IsStale));

        Settle(seats);

        Assert.All(numbers, thread => Assert.Equal(4, thread.Clients));
        Assert.All(numbers, thread => Assert.Equal(4, seats.Count(seat => seat.Thread == thread)));
    }

    [Fact]
    public void An_imbalance_of_one_client_causes_no_move()
    {
        var first = Publish(0);
        var seats = Seat(1);
        Publish(1);

        Settle(seats);

        Assert.Same(first[0], seats[0].Thread);
    }

    [Fact]
    public void A_withdrawn_thread_loses_its_clients_and_gets_no_new_clients()
    {
        var numbers = Publish(0, 1, 2);
        var seats = Seat(9);

        _threads.Withdraw(numbers[1]);
        Settle(seats);

        Assert.Equal((0, true), (numbers[1].Clients, numbers[1].IsRetiring));
        Assert.Equal((9, 2), (numbers[0].Clients + numbers[2].Clients, _threads.Count));
        Assert.InRange(numbers[0].Clients, 4, 5);
        Assert.All(Seat(6), seat => Assert.NotEqual(1, seat.Thread!.Number));
    }

    [Fact]
    public void The_last_thread_retains_its_clients_when_withdrawn_and_accepts_no_new_clients()
    {
        var numbers = Publish(0);
        var seats = Seat(1);

        _threads.Withdraw(numbers[0]);
        Settle(seats);

        Assert.Same(numbers[0], seats[0].Thread);
        Assert.Null(_threads.Join(null));
    }

    [Fact]
    public async Task Each_client_is_counted_once_while_threads_are_added_and_removed_concurrently()
    {
        var all = Publish(0, 1);
        using var together = new Barrier(4);
        var clients = Enumerable.Range(0, 3).Select(_ => Task.Run(() =>
        {
            var seats = Seat(20);
            together.SignalAndWait();
            for (var i = 0; i < 2000; i++)
                Settle(seats);
            return seats;
        })).ToList();
        var serving = new Queue<WorkerThread>(all);
        together.SignalAndWait();
        for (var number = 2; number < 500; number++)
        {
            serving.Enqueue(Publish(number)[0]);
            all.Add(serving.Last());
            _threads.Withdraw(serving.Dequeue());
        }

        var seats = (await Task.WhenAll(clients)).SelectMany(each => each).ToList();
        Settle(seats);

        Assert.All(all, thread => Assert.Equal(seats.Count(seat => seat.Thread == thread), thread.Clients));
        Assert.All(seats, seat => Assert.False(seat.Thread!.IsRetiring));
    }
}
