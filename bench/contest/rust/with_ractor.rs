//! The scenario "spawn" of cpp/with_motet.cpp with ractor. A parent is notified of the end of each linked child.
use std::time::{Duration, Instant};

use ractor::{Actor, ActorProcessingErr, ActorRef, SupervisionEvent};
use tokio::sync::mpsc::{unbounded_channel, UnboundedSender};

const CHILDREN: u64 = 1_000;

type Outcome<Value = ()> = Result<Value, ActorProcessingErr>;

struct Child;

impl Actor for Child {
    type Msg = ();
    type State = ();
    type Arguments = ();

    async fn pre_start(&self, _: ActorRef<()>, _: ()) -> Outcome {
        Ok(())
    }
}

struct Parent {
    end: Instant,
    count: UnboundedSender<u64>,
}

async fn spawn_and_stop(parent: &ActorRef<()>) -> Outcome {
    let mut children = Vec::with_capacity(CHILDREN as usize);
    for _ in 0..CHILDREN {
        children.push(Actor::spawn_linked(None, Child, (), parent.get_cell()).await?.0);
    }
    for child in &children {
        child.stop(None);
    }
    Ok(())
}

impl Actor for Parent {
    type Msg = ();
    type State = u64; // children that have terminated
    type Arguments = ();

    async fn pre_start(&self, _: ActorRef<()>, _: ()) -> Outcome<u64> {
        Ok(0)
    }

    async fn post_start(&self, myself: ActorRef<()>, _: &mut u64) -> Outcome {
        spawn_and_stop(&myself).await
    }

    async fn handle_supervisor_evt(&self, myself: ActorRef<()>, event: SupervisionEvent, terminated: &mut u64) -> Outcome {
        if !matches!(event, SupervisionEvent::ActorTerminated(..)) {
            return Ok(());
        }
        *terminated += 1;
        if *terminated % CHILDREN != 0 {
            return Ok(());
        }
        if Instant::now() < self.end {
            return spawn_and_stop(&myself).await;
        }
        myself.stop(None);
        Ok(self.count.send(*terminated)?)
    }
}

#[tokio::main]
async fn main() -> Outcome {
    for line in std::io::stdin().lines() {
        let seconds = line?.trim_start_matches("spawn ").parse()?;
        let (count, mut counts) = unbounded_channel();
        let began = Instant::now();
        Actor::spawn(None, Parent { end: began + Duration::from_secs_f64(seconds), count }, ()).await?;
        let terminated = counts.recv().await.ok_or("the parent has failed")?;
        println!("{}", terminated as f64 / began.elapsed().as_secs_f64());
    }
    Ok(())
}
