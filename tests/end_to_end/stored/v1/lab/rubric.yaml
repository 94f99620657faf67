title: A small class
seeds: 1..6
parts:
  small:
    suite: class.yaml
    points: 20
    points_for: {50%: 50%, 100%: 100%}
    tests:
      TestAgrees: 15
